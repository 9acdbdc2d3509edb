// expect: UNKNOWN
// run: --enforce-contract f --apply-loop-contracts
// output: 'longjmp' beside a loop with a contract
#include <setjmp.h>
int last;
void f(void) __CPROVER_assigns() {
  jmp_buf back;
  if (setjmp(back)) { last = 1; return; }
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i >= 0) if (i == 1) longjmp(back, 1);
}
