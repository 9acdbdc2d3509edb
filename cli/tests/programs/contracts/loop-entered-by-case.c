// expect: UNKNOWN
// run: --apply-loop-contracts
// output: jump into a loop with a contract
int main(void) {
  int i = 0, mode = 1;
  switch (mode) {
  case 0:
    while (i < 3) __CPROVER_loop_invariant(i >= 0) {
  case 1:
      i++;
    }
  }
  __CPROVER_assert(i != 3, "");
}
