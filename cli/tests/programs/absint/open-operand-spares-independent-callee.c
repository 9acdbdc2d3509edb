// expect: UNKNOWN
// run: --steplimit 1G
// output: `expected[cores]`
// no-output: blocked [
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

long sysconf(int);

static int run(void) {
  for (int c; (c = getchar()) != EOF;) note(c);
  report();
  return 0;
}

int main(void) {
  static const int expected[4096];
  long cores = sysconf(84);
  return expected[cores] == run();
}
