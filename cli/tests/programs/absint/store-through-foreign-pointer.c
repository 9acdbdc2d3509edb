// expect: UNKNOWN
// run: --steplimit 1G --no-test-cases
// output: `*place
// output: `n->text[2]`
// The second call of `clear` gets a pointer from outside the program, so it may change any object.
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

#include <netdb.h>
static int counter;

static void clear(int *place) { *place = 0; }

int main(void) {
  for (int c; (c = getchar()) != EOF;) note(c);
  clear(&counter);
  struct hostent *host = gethostbyname("localhost");
  if (host) clear((int *)host->h_addr_list);
  report();
}
