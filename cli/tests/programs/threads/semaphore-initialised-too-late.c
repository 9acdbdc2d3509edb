// expect: FALSE
// run: --checks deadlock
// output: error[deadlock]
// The initialisation may undo the post.
#include <pthread.h>
#include <semaphore.h>

static sem_t posted;
static void *work(void *argument) {
  sem_post(&posted);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  sem_init(&posted, 0, 0);
  sem_wait(&posted);
  pthread_join(id, 0);
}
