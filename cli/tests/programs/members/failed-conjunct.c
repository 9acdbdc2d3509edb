// expect: FALSE
// run: --64 --preset bmc
// output: the invariant `top < 10` does not hold
// output: top = next   (
// no-output: __invariant
// no-output: top = next != 0
// The report names the conjunct that fails, and its path leaves out the generated functions.
#include <cpa.h>
int top;
cpa_global_invariant(0 <= top && top < 10 && top != 300)
int main(void) {
  int next = cpa_nondet_uchar();
  top = next;
}
