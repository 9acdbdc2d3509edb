// expect: FALSE
// no-output: precondition
// A fuzzer knows no preconditions.
#include <assert.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, unsigned long size) {
  assert(size > 0);
  return data[0];
}
