// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
#include <pthread.h>

static pthread_key_t key;
static int flushed;

static void flush(void *value) { flushed++; }

static void *work(void *unused) {
  pthread_setspecific(key, &key);
  return 0;
}

int main(void) {
  pthread_t first, second;
  pthread_key_create(&key, flush);
  pthread_create(&first, 0, work, 0);
  pthread_create(&second, 0, work, 0);
  pthread_join(first, 0);
  pthread_join(second, 0);
}
