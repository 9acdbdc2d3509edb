// expect: FALSE
// run: --enforce-contract drop
// output: outside-frame
#include <stdlib.h>
void drop(char *p) __CPROVER_requires(__CPROVER_is_fresh(p, 1)) __CPROVER_assigns(*p) { free(p); }
