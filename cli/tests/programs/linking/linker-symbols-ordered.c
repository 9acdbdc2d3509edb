// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [assertion]
// output: proved [division-by-zero]
// The order of two symbols is not known, and asking for it changes nothing.
#include <assert.h>
extern char _heap_start, _heap_limit;
int parts = 4;
int main(void) {
  assert(&_heap_start + 16 < &_heap_limit);
  return 100 / parts;
}
