// expect: TRUE
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>

static sem_t posted;
static int data;
static void *work(void *argument) {
  data = 1;
  sem_post(&posted);
  return argument;
}
int main(void) {
  pthread_t id;
  sem_init(&posted, 0, 0);
  pthread_create(&id, 0, work, 0);
  sem_wait(&posted);
  assert(data == 1);
  sem_destroy(&posted);
  pthread_join(id, 0);
}
