// expect: FALSE
// The declaration names `get` and not `int64_t`, so the parser must not skip it as unused.
#include <assert.h>
#include <stdint.h>
extern int64_t (get(void));
int main(void) { assert(get() <= 2147483647); }
