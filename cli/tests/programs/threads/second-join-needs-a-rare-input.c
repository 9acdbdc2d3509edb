// expect: UNKNOWN
// run: --steplimit 400M
// output: unknown [precondition] `pthread_join
// The search does not get so far, so that a wrong proof would show. The second join of a thread is undefined.
#include <pthread.h>

int nondet_int(void);
static void *work(void *unused) { return 0; }

int main(void) {
  pthread_t ids[2];
  for (int i = 0; i < 2; i++) pthread_create(&ids[i], 0, work, 0);
  unsigned rounds = 0;
  while (nondet_int()) rounds++;
  int step = rounds == 50000000 ? 0 : 1;
  for (int i = 0; i < 2; i++) pthread_join(ids[i * step], 0);
}
