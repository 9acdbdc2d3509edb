// expect: TRUE
// run:
// run: --function LLVMFuzzerTestOneInput --checks default,leaks
// output: on a heap object of any size that can be allocated
#include <stddef.h>
#include <stdint.h>
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  return size > 0 && data[size - 1] == data[0];
}
