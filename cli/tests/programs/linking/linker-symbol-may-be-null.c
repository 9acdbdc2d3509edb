// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [assertion]
// A symbol may stand for any number.
#include <assert.h>
extern char _heap_size;
char *size = &_heap_size;
int main(void) { assert(size); }
