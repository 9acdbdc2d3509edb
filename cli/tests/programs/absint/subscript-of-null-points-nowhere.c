// expect: UNKNOWN
// run: --steplimit 1G --preset absint
// output: `rows[row].width`
// no-output: `n->text[2]`
// The allocation is not tested. The store then fails its own check, and changes no other object.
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

unsigned row_number(void);
struct row { long width, height; };

int main(void) {
  for (int c; (c = getchar()) != EOF;) note(c);
  printf("%p", (void *)notes);
  struct row *rows = getchar() ? malloc(sizeof *rows << 20) : 0;
  unsigned row = row_number() % (1 << 20);
  rows[row].width = 1;
  report();
}
