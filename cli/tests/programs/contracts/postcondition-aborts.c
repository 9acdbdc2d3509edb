// expect: UNKNOWN
// run: --enforce-contract f --function f
// output: clause that calls a function which may not return
#include <stdlib.h>
static int valid(int x) { if (x < 0) abort(); return 1; }
int f(void) __CPROVER_assigns() __CPROVER_ensures(valid(__CPROVER_return_value)) { return -1; }
