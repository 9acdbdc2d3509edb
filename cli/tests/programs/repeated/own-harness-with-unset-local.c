// expect: TRUE
// run: --function proof --checks assertions
// no-output: again and again
#include <assert.h>
static int last, count;
static void push(int value) { assert(count++ == 0), last = value; }
void proof(void) { int any; push(any); }
