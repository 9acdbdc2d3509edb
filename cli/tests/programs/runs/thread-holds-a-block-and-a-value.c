// expect: UNKNOWN
// run: --checks leaks,uninitialized,termination --steplimit 60M --sample=./program
// output: Tested:
// no-output: the sample
// No observer may mix up the threads: the block is held by one, and the loop is ended by the other.
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
static _Atomic int stage;
static void *hold(void *unused) {
  int unset, other;
  char *block = malloc(1);
  stage = 1;
  pause();
  free(block);
  return unused;
}
int main(void) {
  pthread_t holder;
  if (pthread_create(&holder, 0, hold, 0)) return 1;
  while (!stage) continue;
}
