// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: replaced call that may change a static local of another function
#include <assert.h>
static unsigned next(void) { static unsigned count; return count++; }
void f(void) __CPROVER_assigns() __CPROVER_ensures(1) { next(); }
int main(void) { f(); assert(next() == 0); }
