// expect: UNKNOWN
// run: --64 --spec ../../../../examples/valid-memsafety.prp --steplimit 100M
// output: this kind of check in a program with threads
// The process may end after the block is lost.
#include <pthread.h>
#include <stdlib.h>
void *block;
static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static void *lose(void *unused) {
  pthread_mutex_lock(&guard);
  block = 0;
  pthread_mutex_unlock(&guard);
  for (unsigned char i = 0; i != 5; i += 2) continue;
  return unused;
}
int main(void) {
  pthread_t other;
  block = malloc(1);
  pthread_create(&other, 0, lose, 0);
}
