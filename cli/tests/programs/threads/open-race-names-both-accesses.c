// expect: UNKNOWN
// run: --steplimit 1G --checks data-race
// output: it holds no lock, and may race with the access at open-race-names-both-accesses.c:
#include <pthread.h>

unsigned nondet_unsigned(void);
static int is_rare(void) { return (unsigned)(double)nondet_unsigned() * 2654435761u == 12345671; }
static int count;
static void *work(void *argument) {
  if (is_rare()) count = 1;
  return argument;
}
int main(void) {
  for (pthread_t id;;) pthread_create(&id, 0, work, 0);
}
