// expect: UNKNOWN
// run: --preset bmc-sat --unwind 6
// output: unknown [assertion] `assert(calls >= 2)`
// glibc compares once. The side effect counts, although the model has a helper `__qsort_exchange`.
#include <assert.h>
#include <stdlib.h>
static int calls;
static int __qsort_exchange_order(const void *left, const void *right) {
  calls++;
  return *(const int *)left - *(const int *)right;
}
int main(void) {
  int numbers[2] = {2, 1};
  qsort(numbers, 2, sizeof(int), __qsort_exchange_order);
  assert(calls >= 2);
}
