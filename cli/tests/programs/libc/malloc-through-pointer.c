// expect: TRUE
// run: --64
// no-output: Assumed: allocation
/* TRUE. Allocator hooks that point to the C library. */
#include <assert.h>
#include <stdlib.h>
static struct { void *(*get)(size_t); void (*put)(void *); } hooks = {malloc, free};
int main(void) { int *p = hooks.get(sizeof *p); if (!p) return 0; *p = 3; int v = *p; hooks.put(p); assert(v == 3); }
