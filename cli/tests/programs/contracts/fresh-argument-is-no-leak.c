// expect: UNKNOWN
// run: --enforce-contract clear --function clear --checks default,cleanup --steplimit 600M
// output: leak check with objects that a precondition makes fresh
void clear(int *p) __CPROVER_requires(__CPROVER_is_fresh(p, sizeof *p)) __CPROVER_assigns(*p) { *p = 0; }
