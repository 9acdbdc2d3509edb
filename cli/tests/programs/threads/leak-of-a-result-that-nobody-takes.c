// expect: FALSE
// run: --64 --spec ../../../../examples/valid-memsafety.prp --steplimit 300M
// output: valid-memtrack
#include <pthread.h>
#include <stdlib.h>
static void *make(void *unused) { return malloc(1); }
int main(void) {
  pthread_t maker;
  pthread_create(&maker, 0, make, 0);
  pthread_join(maker, 0);
}
