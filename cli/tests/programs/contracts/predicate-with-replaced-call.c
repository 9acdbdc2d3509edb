// expect: UNKNOWN
// run: --enforce-contract f --replace-call-with-contract await
// output: replaced call that may not terminate
void await(int x) __CPROVER_assigns() __CPROVER_ensures(x >= 0) { while (x < 0) {} }
static int valid(int x) { await(x); return 1; }
int f(void) __CPROVER_assigns() __CPROVER_ensures(valid(__CPROVER_return_value)) { return -1; }
