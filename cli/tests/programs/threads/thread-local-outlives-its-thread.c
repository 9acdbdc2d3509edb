// expect: UNKNOWN
// run: --steplimit 600M --verbose
// output: open line
// The search misses the input, so that a wrong proof would show.
#include <pthread.h>

unsigned nondet_unsigned(void);
static int is_rare(void) { return (unsigned)(double)nondet_unsigned() * 2654435761u == 12345671; }
static _Thread_local int own;
static int *leaked;
static void *work(void *argument) {
  leaked = &own;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_join(id, 0);
  if (is_rare()) *leaked = 1;
}
