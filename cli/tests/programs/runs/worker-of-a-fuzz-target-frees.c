// expect: UNKNOWN
// run: --64 --checks cleanup --steplimit 200M
// output: this kind of check in a program with threads
// The process goes on after the fuzz target returns.
#include <pthread.h>
#include <stdlib.h>

static void *release(void *block) {
  free(block);
  return 0;
}

int LLVMFuzzerTestOneInput(const char *data, size_t size) {
  pthread_t worker;
  char *block = malloc(3);
  if (pthread_create(&worker, 0, release, block)) free(block);
  else pthread_detach(worker);
  return 0;
}
