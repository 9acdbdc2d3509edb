// expect: FALSE
// run: --function only_asserts
// run: --function proof_harness
// run: --function after_a_change
// run: --function with_an_effect
// run: --function about_a_local
// no-output: precondition
#include <assert.h>
int sink;
void only_asserts(const int *number) { assert(*number != 5); }
void proof_harness(int number) {
  assert(number != 5);
  sink = number;
}
int after_a_change(int *number) {
  *number /= 2;
  assert(*number != 5);
  return *number;
}
int with_an_effect(unsigned *number) {
  assert(++*number != 5);
  return *number > 0;
}
int about_a_local(int *number) {
  int half = *number / 2;
  assert(half != *number);
  return *number;
}
