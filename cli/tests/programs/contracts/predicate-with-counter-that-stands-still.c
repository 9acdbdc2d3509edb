// expect: UNKNOWN
// run: --enforce-contract f
// output: checked clause that may not terminate
static int valid(int x) { for (int i = 0; i < 2; i++) if (x < 0) i = 0; return 1; }
int f(void) __CPROVER_assigns() __CPROVER_ensures(valid(__CPROVER_return_value)) { return -1; }
