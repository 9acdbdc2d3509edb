// expect: UNKNOWN
// run: --steplimit 1G
// output: unknown [hypothesis] `values[top].note`: reads a value that was stored as a pointer: null, or one into object allocated at
// output: conditional
// no-output: unknown [out-of-bounds-read] `n->text[2]`
// As in the stack of a parser, the tag of each union is in another array.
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

union value { long number; struct note *note; } values[16];
static char kinds[16];

int main(void) {
  int top = 0;
  note(0);
  printf("%p\n", (void *)notes);
  for (int c; (c = getchar()) != EOF;) {
    if (c == 'r' && top > 0) {
      top--;
      struct note *saved = kinds[top] == 'n' ? values[top].note : 0;
      if (saved) saved->text = "seen";
    } else if (top < 16) {
      kinds[top] = c == 'n' ? 'n' : 'i';
      note(c);
      if (c == 'n') values[top].note = notes;
      else values[top].number = c * 1000L + 1;
      top++;
    }
  }
  report();
}
