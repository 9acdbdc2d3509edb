// expect: UNKNOWN
// run: --enforce-contract apply
// output: code after an enforced call
#include <assert.h>
int positive(void) __CPROVER_ensures(__CPROVER_return_value > 0);
int apply(int (*f)(void)) __CPROVER_requires(__CPROVER_obeys_contract(f, positive)) { return f(); }
static int zero(void) { return 0; }
int main(void) { assert(apply(zero) > 0); }
