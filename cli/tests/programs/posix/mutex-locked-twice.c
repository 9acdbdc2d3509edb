// expect: FALSE
// output: error[deadlock]
// no-output: error[assertion]
// The second call never returns.
#include <assert.h>
#include <errno.h>
#include <pthread.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
int main(void) {
  assert(pthread_mutex_lock(&lock) == 0 && pthread_mutex_trylock(&lock) == EBUSY);
  pthread_mutex_lock(&lock);
  assert(0);
}
