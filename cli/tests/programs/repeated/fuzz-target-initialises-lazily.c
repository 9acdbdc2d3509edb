// expect: TRUE
// output: again and again
#include <stddef.h>
#include <stdint.h>
static uint8_t table[256];
static int is_ready;
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  for (int i = 0; !is_ready && i < 256; i++) table[i] = i * 7;
  is_ready = 1;
  unsigned sum = 0;
  for (size_t i = 0; i < size; i++) sum += table[data[i]];
  return sum == 3;
}
