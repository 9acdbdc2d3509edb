// expect: UNKNOWN
// run: --steplimit 1G
// output: invalid or incompatible function pointer
// The index has no bound, so the store may overwrite `hook`.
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
struct context { long marks[8]; void (*hook)(int); } *context;

int main(void) {
  if (!(context = calloc(1, sizeof *context))) return 1;
  for (int c; (c = getchar()) != EOF;) {
    long *mark = (long *)context;
    mark[sysconf(84)] = c * 1000L;
    note(c);
    if (context->hook) context->hook(c);
  }
  report();
}
