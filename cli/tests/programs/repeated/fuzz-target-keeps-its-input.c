// expect: FALSE
// run: --confirm
// output: use-after-free
// output: ./fuzzer input.call1 input
// output: Confirmed:
#include <stdint.h>
#include <string.h>
static const uint8_t *name;
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  if (size > 4 && memcmp(data, "NAME", 4) == 0) name = data + 4;
  else if (size == 4 && memcmp(data, "SHOW", 4) == 0 && name) return *name == 0;
  return 0;
}
