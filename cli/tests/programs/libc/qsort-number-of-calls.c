// expect: UNKNOWN
// run: --preset memory
// output: unknown [assertion] `assert(calls == 1)`: the analysis gave up
// The library decides how often it compares.
#include <stdlib.h>
#include <assert.h>
static unsigned calls;
static int compare(const void *a, const void *b) {
  calls++;
  return *(const char *)a - *(const char *)b;
}
int main(void) {
  char letters[] = {'a', 'b'};
  qsort(letters, 2, 1, compare);
  assert(calls == 1);
}
