// expect: UNKNOWN
// run: --steplimit 400M
// output: unknown [data-race] `count`
// The race needs an input that is not found, and the join of the other thread does not exclude it.
#include <pthread.h>

unsigned nondet_unsigned(void);
static unsigned count;

static void *idle(void *unused) { return 0; }

static void *work(void *unused) {
  if ((unsigned)(double)nondet_unsigned() * 2654435761u == 12345671) count = 1;
  return 0;
}

int main(void) {
  pthread_t first, second;
  pthread_create(&first, 0, idle, 0);
  pthread_create(&second, 0, work, 0);
  pthread_join(first, 0);
  count = 0;
}
