// expect: UNKNOWN
// run: --steplimit 1G --no-test-cases
// output: changes only the objects that its pointer arguments point into
// output: unknown [division-by-zero] `100 / written`
// no-output: unknown [out-of-bounds-read] `n->text[2]`
// Even under the hypothesis, the call may change what its argument points to.
#include <stdio.h>
#include <stdlib.h>

struct note { struct note *next; const char *text; } *notes;

static void note(int c) {
  struct note *n = malloc(sizeof *n);
  if (!n) exit(1);
  n->text = c & 1 ? "odd" : "even";
  n->next = notes;
  notes = n;
}

static void report(void) {
  for (struct note *n = notes; n; n = n->next) putchar(n->text[2]);
}

long syscall(long, ...);

int main(void) {
  int written = 1;
  for (int c; (c = getchar()) != EOF;) note(c);
  syscall(1234, &written);
  report();
  return 100 / written;
}
