// expect: FALSE
// output: precondition
#include <pthread.h>

static pthread_spinlock_t lock;
static void *work(void *unused) {
  pthread_spin_lock(&lock);
  pthread_spin_unlock(&lock);
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  work(0);
  return pthread_join(worker, 0);
}
