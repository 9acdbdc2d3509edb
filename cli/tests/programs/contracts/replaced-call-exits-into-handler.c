// expect: UNKNOWN
// run: --replace-call-with-contract need
// output: replaced call that may run exit handlers
#include <assert.h>
#include <stdlib.h>
static int dirty;
static void last(void) {
  assert(!dirty);
}
int need(int v) __CPROVER_assigns() __CPROVER_ensures(__CPROVER_return_value >= 0)
{ if (v < 0) exit(1); return v; }
int nondet_int(void);
int main(void) { atexit(last); dirty = 1; need(nondet_int()); dirty = 0; }
