// expect: UNKNOWN
// run: --steplimit 600M --verbose
// output: unknown [assertion]
// The search misses the input, so that a wrong proof would show.
#include <assert.h>
#include <pthread.h>

unsigned nondet_unsigned(void);
static int is_rare(void) { return (unsigned)(double)nondet_unsigned() * 2654435761u == 12345671; }
static _Thread_local int limits[4] = {500};
static void *work(void *argument) {
  if (!is_rare()) limits[0] = 7;
  assert(limits[0] <= 7);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_join(id, 0);
}
