// expect: FALSE
// run: --steplimit 1G
// The tag is not tested, so a number is used as a pointer.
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
  for (int c; (c = getchar()) != EOF;) {
    if (c == 'r' && top > 0) {
      top--;
      struct note *saved = c ? values[top].note : 0;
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
