// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: replaced call that may change a static local of another function
#include <assert.h>
unsigned next(void) { static unsigned count; return count++; }
void f(void) __CPROVER_assigns() __CPROVER_ensures(1);
int main(void) { unsigned first = next(); f(); assert(next() == first + 1); }
