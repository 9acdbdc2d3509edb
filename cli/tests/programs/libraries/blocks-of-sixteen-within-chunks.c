// expect: TRUE
// run: --64 --preset absint
// The inner loops together read exactly `chunk` bytes. The bounds of the sum must not distract from that.
#include <stddef.h>
unsigned fold_bytes(const unsigned char *data, size_t length) {
  unsigned sum = 0;
  while (length > 0) {
    int chunk = length < 4000 ? length : 4000;
    for (int blocks = chunk / 16; blocks; blocks--, data += 16) sum += data[0] ^ data[7] ^ data[15];
    for (int rest = chunk % 16; rest; rest--) sum += *data++;
    sum %= 65521;
    length -= chunk;
  }
  return sum;
}
