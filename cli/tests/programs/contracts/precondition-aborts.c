// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: clause that calls a function which may not return
#include <assert.h>
#include <stdlib.h>
static int valid(int x) { if (x < 0) abort(); return 1; }
void f(int x) __CPROVER_requires(valid(x)) __CPROVER_assigns() {}
int main(void) { int x = -1; f(x); assert(x >= 0); }
