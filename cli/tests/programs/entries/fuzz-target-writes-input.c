// expect: FALSE
// run: --max-len 2
// output: write-to-constant
#include <string.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  if (size) ((char *)data)[size - 1] = 0;
  return 0;
}
