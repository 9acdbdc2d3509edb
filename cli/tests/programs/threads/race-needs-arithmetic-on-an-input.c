// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// The search of all schedules does not try this value, so fuzzing must go on.
#include <pthread.h>

unsigned nondet_unsigned(void);
static int last;

static void *work(void *unused) {
  unsigned tripled = nondet_unsigned() * 3;
  if (tripled == 9) last = 1;
  return 0;
}

int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  last = 2;
  pthread_join(id, 0);
}
