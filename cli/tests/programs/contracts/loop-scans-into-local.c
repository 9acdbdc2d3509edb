// expect: FALSE
// run: --apply-loop-contracts
#include <stdio.h>
int main(void) {
  int x = 0;
  for (int i = 0; i < 3; i++) __CPROVER_assigns(i) __CPROVER_loop_invariant(i >= 0) scanf("%d", &x);
  return x;
}
