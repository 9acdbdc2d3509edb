// expect: TRUE
// run: --64 --checks default,leaks
#include <stdlib.h>
extern unsigned __VERIFIER_nondet_uint(void);
static unsigned *table(void) {
  static unsigned *slots;
  if (!slots) slots = calloc(64, sizeof *slots);
  if (!slots) abort();
  return slots;
}
int main(void) {
  table()[__VERIFIER_nondet_uint() % 64] = 1;
  return table()[0];
}
