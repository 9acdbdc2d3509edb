// expect: FALSE
// run: --max-len 9 --confirm --no-test-cases
// output: in 9 calls
// output: Confirmed:
// output: --crash-file FILE
#include <string.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  char copy[8];
  memcpy(copy, data, size);
  return 0;
}
