// expect: FALSE
// run: --checks default,leaks --max-len 8 --steplimit 200M
// output: ./fuzzer input
// no-output: a test case
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  char *block = malloc(4);
  if (size > 1 && data[1] == 'x') return 0;
  free(block);
  return 0;
}
