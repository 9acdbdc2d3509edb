// expect: UNKNOWN
// run: --enforce-contract f --apply-loop-contracts
// output: loop whose contract has no decreases
static int valid(int x) { while (x < 0) __CPROVER_loop_invariant(1) {} return 1; }
int f(void) __CPROVER_assigns() __CPROVER_ensures(valid(__CPROVER_return_value)) { return -1; }
