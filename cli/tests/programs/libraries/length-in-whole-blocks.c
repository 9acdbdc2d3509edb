// expect: UNKNOWN
// output: must `buf` of `mask` have (length + 15) / 16 * 16 bytes
#include <stddef.h>
void mask(unsigned char *buf, size_t length) {
  for (size_t i = 0; i < length; i += 16)
    for (int k = 0; k < 16; k++) buf[i + k] ^= 0x5a;
}
