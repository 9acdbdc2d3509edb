// expect: UNKNOWN
// run: --64 --checks assertions
// output: disagrees with the type of its definition
#include <assert.h>
int half(int);
int main(void) { assert(half(8) == 4); }
