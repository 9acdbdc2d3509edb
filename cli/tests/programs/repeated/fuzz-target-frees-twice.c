// expect: FALSE
// run: --confirm
// run: --confirm --no-test-cases
// output: double-free
// output: Confirmed:
#include <stdint.h>
#include <stdlib.h>
static char *key;
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  free(key);
  if (size && data[0] == 'k') key = malloc(4);
  return 0;
}
