// expect: FALSE
// The tag, which is computed from the address, is an offset when it is subtracted.
#include <assert.h>
unsigned long __VERIFIER_nondet_ulong(void);
static unsigned long untag(unsigned long word) {
  unsigned long tag = word & 3;
  return word - tag;
}
static void store(unsigned long bits) {
  long cell = 0, *address = &cell;
  *(long *)untag((unsigned long)address ^ (bits & 3)) = 7;
  assert(cell == 0);
}
int main(void) { store(__VERIFIER_nondet_ulong()); }
