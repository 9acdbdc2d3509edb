// expect: TRUE
// run: --checks default --sample p --steplimit 200M
// output: a run uses an uninitialized value at
// output: warning-without-the-check.c:16:
// no-output: warning-without-the-check.c:15:
// Only a decision is worth a warning. Passing the value on and testing a bit that is set are not.
#include <stdio.h>

static int with_flag(int flags) { return flags | 1; }

int main(int argc, char **argv) {
  int flags;
  if (argc > 1) flags = 0;
  flags = with_flag(flags);
  if (flags & 1) puts("one");
  if (flags & 2) puts("two");
}
