// expect: TRUE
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

#include <signal.h>
#include <unistd.h>
static volatile sig_atomic_t reload;

static void on_hangup(int number) { reload = 1; }

int main(void) {
  signal(SIGHUP, on_hangup);
  for (int c; (c = getchar()) != EOF;) note(c);
  if (daemon(1, 1)) return 1;
  report();
}
