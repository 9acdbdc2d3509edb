// expect: FALSE
// output: precondition
#include <pthread.h>

static pthread_barrier_t barrier;
static void *work(void *unused) {
  pthread_barrier_wait(&barrier);
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  work(0);
  return pthread_join(worker, 0);
}
