// expect: TRUE
// run: --max-len 2
#include <string.h>
int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  char copy[1], *text = size ? (char *)data : copy;
  if (!size) *text = 0;
  return 0;
}
