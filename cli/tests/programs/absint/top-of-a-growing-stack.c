// expect: TRUE
// run: --preset absint
// The top of the stack stays within its array when the stack moves, as in a parser that yacc generates.
#include <stdlib.h>
extern int __VERIFIER_nondet_int(void);

int main(void) {
  long first[16] = {0}, *bottom = first, *top = first, capacity = 16;
  while (__VERIFIER_nondet_int()) {
    long used = top - bottom + 1;
    if (used >= capacity) {
      if (capacity > 1000 || !(bottom = calloc(capacity *= 2, sizeof *bottom))) return 1;
      top = bottom + used - 1;
    }
    *++top = 1;
  }
  return *top;
}
