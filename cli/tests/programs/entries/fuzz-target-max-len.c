// expect: TRUE
// run: --max-len 8
// output: on a heap object of 0 to 8 bytes
#include <string.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  char copy[8];
  memcpy(copy, data, size);
  return 0;
}
