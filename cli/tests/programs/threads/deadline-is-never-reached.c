// expect: UNKNOWN
// run: --checks assertions --steplimit 400M
// run: --checks assertions --steplimit 400M --sample=./program
// output: unknown [assertion]
// No clock shows this time, so no counterexample may let the wait time out.
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int is_done;

static void *work(void *unused) {
  pthread_mutex_lock(&lock);
  is_done = 1;
  pthread_cond_signal(&changed);
  pthread_mutex_unlock(&lock);
  return 0;
}

int main(void) {
  struct timespec never = {__LONG_MAX__, 0};
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_mutex_lock(&lock);
  while (!is_done) assert(pthread_cond_timedwait(&changed, &lock, &never) == 0);
  pthread_mutex_unlock(&lock);
}
