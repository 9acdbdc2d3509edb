// expect: UNKNOWN
// run: --64 --spec ../../../../examples/valid-memsafety.prp --steplimit 100M
// output: this kind of check in a program with threads
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
void *aligned;
static void *make(void *unused) {
  aligned = (void *)(((uintptr_t)malloc(64) + 15) / 16 * 16);
  return unused;
}
int main(void) {
  pthread_t maker;
  pthread_create(&maker, 0, make, 0);
  pthread_join(maker, 0);
}
