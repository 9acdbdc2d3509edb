// expect: UNKNOWN
// run: --steplimit 1G
// output: `saved->text = "seen"`: changes no object of the program but object allocated at
// no-output: stored as a pointer
// The program is safe, but it does read a number as a pointer, which it then leaves alone. So the
// hypothesis about the load is dropped, and the store gets one.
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
      struct note *saved = c ? values[top].note : 0;
      if (kinds[top] == 'n' && saved) saved->text = "seen";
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
