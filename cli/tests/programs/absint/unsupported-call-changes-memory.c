// expect: UNKNOWN
// run: --steplimit 1G --no-test-cases
// output: unknown [division-by-zero] `100 / written`
// output: `n->text[2]`
// The call may change what its argument points to, and other objects too.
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
