// expect: UNKNOWN
// run: --enforce-contract f
// output: checked clause that may not terminate
static int valid(int x) { while (x < 0); return 1; }
int f(void) __CPROVER_assigns() __CPROVER_ensures(valid(__CPROVER_return_value)) { return -1; }
