// expect: FALSE
// run: --function last_element
#include <assert.h>
__attribute__((access(write_only, 1, 2))) void fill(int *, unsigned);
void last_element(void) { int key[4] = {0}; fill(key + 1, 2); assert(key[2] == 0); }
