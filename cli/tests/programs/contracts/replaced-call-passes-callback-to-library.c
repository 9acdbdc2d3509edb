// expect: TRUE
// run: --replace-call-with-contract start
#include <assert.h>
#include <stdlib.h>
#include <string.h>
struct job { void (*run)(void); };
int done;
void quit(void) { exit(0); }
void check(void) { assert(done); }
void start(void *job) __CPROVER_assigns() { struct job copy; memcpy(&copy, job, sizeof copy); }
int main(void) {
  struct job job = {quit};
  atexit(check);
  start(&job);
  done = 1;
}
