// expect: UNKNOWN
// output: replaced call that may run exit handlers
// run: --replace-call-with-contract start
#include <assert.h>
#include <stdlib.h>
struct job { void (*run)(void); };
void submit(void *job);
int done;
void quit(void) { exit(0); }
void check(void) { assert(done); }
void start(void *job) __CPROVER_assigns() { submit(job); }
int main(void) {
  struct job job = {quit};
  atexit(check);
  start(&job);
  done = 1;
}
