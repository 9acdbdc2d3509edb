// expect: TRUE
// run: --preset absint --self-check
// One index needs both a field invariant and the initialised prefix of an array.
#include <stdlib.h>
extern int __VERIFIER_nondet_int(void);
struct row { struct row *next; int *cells; int count; };
static struct row *rows;
static void add(int count) {
  if (count < 1 || count > 1000) return;
  struct row *row = malloc(sizeof *row);
  if (!row) return;
  row->cells = calloc(count, sizeof(int));
  if (!row->cells) { free(row); return; }
  row->count = count;
  row->next = rows;
  rows = row;
}
int main(void) {
  int back[64], used = 0;
  while (used < 64 && __VERIFIER_nondet_int()) back[used++] = 1;
  while (__VERIFIER_nondet_int()) add(__VERIFIER_nondet_int());
  int pick = __VERIFIER_nondet_int();
  if (pick < 0 || pick >= used) return 0;
  for (struct row *row = rows; row; row = row->next) {
    row->cells[row->count - back[pick]] = 1;
  }
  return 0;
}
