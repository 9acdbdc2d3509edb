// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
#include <pthread.h>

static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
static int data;
static void *work(void *argument) {
  pthread_rwlock_rdlock(&lock);
  data = 1;
  pthread_rwlock_unlock(&lock);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_rwlock_rdlock(&lock);
  data = 2;
  pthread_rwlock_unlock(&lock);
  pthread_join(id, 0);
}
