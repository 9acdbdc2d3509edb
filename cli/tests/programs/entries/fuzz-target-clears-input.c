// expect: FALSE
// run: --max-len 2
// output: write-to-constant
#include <string.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  memset((void *)data, 0, size);
  return 0;
}
