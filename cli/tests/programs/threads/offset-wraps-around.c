// expect: FALSE
// run: --64
// output: seen[distance]
// Offsets accumulate modulo 2^64, so all executions get past the store.
#include <pthread.h>
unsigned __VERIFIER_nondet_uint(void);
static char window[16], seen[2];
static void *receive(void *unused) {
  unsigned long first = 0x7ffffffffffffffe, distance = 2 + __VERIFIER_nondet_uint() % 4;
  char *base = window - first;
  base[first + distance] = 1;
  seen[distance] = 1;
  return 0;
}
int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, receive, 0) == 0) pthread_join(thread, 0);
}
