// expect: TRUE
#include <assert.h>
#define SCOPED __attribute__((cleanup(note))) int
static int trace;
static void note(int *p) { trace = trace * 10 + *p; *p = 0; }
static int result(void) { SCOPED x = 1; { SCOPED x = 2; return x; } }
int main(void) {
  assert(result() == 2 && trace == 21);
  trace = 0;
  for (SCOPED i = 1;; i++) {
    SCOPED j = 5;
    switch (i) { case 1: continue; default: break; }
    break;
  }
  assert(trace == 552);
  trace = 0;
  { SCOPED a = 1; { SCOPED b = 2; goto in; } in: goto out; }
out:
  assert(({ SCOPED c = 3; c; }) == 3 && trace == 213);
}
