// expect: FALSE
// output: deadlock
// A static semaphore without `sem_init` has the value 0.
#include <pthread.h>
#include <semaphore.h>

static sem_t slots;
static void *work(void *unused) {
  sem_wait(&slots);
  sem_post(&slots);
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  return pthread_join(worker, 0);
}
