// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: clause that calls a function which may have side effects
#include <assert.h>
int ready;
static int prepare(void) { __builtin_memset(&ready, 1, sizeof ready); return 1; }
void f(void) __CPROVER_requires(prepare()) __CPROVER_assigns() {}
int main(void) { f(); assert(ready); }
