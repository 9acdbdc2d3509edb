// expect: TRUE
// run: --replace-call-with-contract f
#include <assert.h>
static unsigned next(void) { static unsigned count; return count++; }
void f(void) __CPROVER_assigns() __CPROVER_ensures(1);
int main(void) { static unsigned first; first = next(); f(); assert(next() == first + 1); }
