// expect: UNKNOWN
// run: --64 --spec ../../../../examples/valid-memsafety.prp --steplimit 300M
// output: this kind of check in a program with threads
// The block is lost, but no execution gets to a check for leaks.
#include <pthread.h>
#include <stdlib.h>
static int *block;
static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static void *lose(void *unused) {
  block = 0;
  pthread_mutex_lock(&guard);
  return unused;
}
int main(void) {
  pthread_t other;
  block = malloc(1);
  pthread_mutex_lock(&guard);
  pthread_create(&other, 0, lose, 0);
  pthread_join(other, 0);
}
