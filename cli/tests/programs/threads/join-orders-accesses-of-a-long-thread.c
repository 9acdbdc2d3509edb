// expect: TRUE
// output: Found by: abstract interpretation
// output: the start or join of a thread
// The thread has too many states to try, so the proof must know which thread is joined.
#include <pthread.h>

int nondet_int(void);
static unsigned count;

static void *work(void *unused) {
  while (nondet_int()) count++;
  return 0;
}

int main(void) {
  pthread_t id;
  if (pthread_create(&id, 0, work, 0)) return 1;
  pthread_join(id, 0);
  count = 0;
}
