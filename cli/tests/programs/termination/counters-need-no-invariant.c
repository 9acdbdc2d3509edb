// expect: TRUE
// run: --checks termination --verbose
// output: ends, as `p` increases
// output: ends, as `list->used` increases
// output: ends, as `left` decreases
// output: ends, as `to` increases
// output: Assumed: no loop goes on for ever with a pointer that has left its object
#include <string.h>

struct list { int *start, *end; unsigned used; short lengths[20]; };
struct list *any_list(void);
char *any_text(void);
unsigned nondet_unsigned(void);

int main(void) {
  struct list *list = any_list();
  for (int *p = list->start; p != list->end && *p; p++) {}
  while (list->used < 20) list->lengths[list->used++] = 0;
  char *to = any_text(), *end = any_text();
  unsigned left = nondet_unsigned();
  do *end++ = 1; while (--left);
  do { memset(to, 0, 8); to += 8; } while (to < end);
}
