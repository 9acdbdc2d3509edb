// expect: UNKNOWN
// run: --64 --preset absint --verbose
// output: unknown [assertion] `assert(count != -1)`
// The count of three strings of 2^30 bytes does not fit in an `int`.
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  char *text = calloc((1 << 30) + 1, 1);
  if (!text) return 0;
  memset(text, 'x', 1 << 30);
  int count = snprintf(0, 0, "%s%s%s", text, text, text);
  assert(count != -1);
}
