// expect: TRUE
// run: --enforce-contract twice
// Locals and new objects need no permission.
#include <stdlib.h>
static void add(int *sum, int x) { *sum += x; }
int twice(int x) __CPROVER_requires(0 <= x && x < 100) __CPROVER_ensures(__CPROVER_return_value == 2 * x) {
  int sum = x, *scratch = calloc(1, sizeof *scratch);
  add(&sum, x);
  if (scratch) add(scratch, x);
  free(scratch);
  return sum;
}
