// expect: UNKNOWN
// run: --verbose --steplimit 300M
// output: [deadlock] `pthread_join
// The reader waits for the end of the pipe, which comes only after the join.
#include <pthread.h>
#include <unistd.h>

static int ends[2];
static void *drain(void *unused) {
  char byte;
  while (read(ends[0], &byte, 1) > 0) continue;
  return 0;
}
int main(void) {
  pthread_t reader;
  if (pipe(ends)) return 1;
  pthread_create(&reader, 0, drain, 0);
  pthread_join(reader, 0);
  return close(ends[1]);
}
