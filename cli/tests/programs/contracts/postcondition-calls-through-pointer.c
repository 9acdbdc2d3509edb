// expect: UNKNOWN
// run: --enforce-contract f
// output: clause that may call a function other than by its name
#include <stdlib.h>
static int valid(int x) { if (x < 0) abort(); return 1; }
int (*const test)(int) = valid;
int f(void) __CPROVER_assigns() __CPROVER_ensures((*test)(__CPROVER_return_value)) { return -1; }
