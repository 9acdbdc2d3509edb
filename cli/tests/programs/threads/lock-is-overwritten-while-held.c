// expect: UNKNOWN
// run: --no-test-cases --steplimit 300M
// output: a lock that has been overwritten while it was held
#include <pthread.h>

static struct counter { pthread_mutex_t lock; int value; } counter, empty;

static void *work(void *unused) {
  pthread_mutex_lock(&counter.lock);
  counter.value = 1;
  pthread_mutex_unlock(&counter.lock);
  return 0;
}

int main(void) {
  pthread_t id;
  pthread_mutex_lock(&counter.lock);
  counter = empty;
  pthread_create(&id, 0, work, 0);
  counter.value = 2;
  pthread_mutex_unlock(&counter.lock);
  pthread_join(id, 0);
}
