// SPDX-License-Identifier: Apache-2.0
// The bytes of a union are written, and its word is read.
#include <assert.h>

int main(void) {
  union {
    unsigned word;
    unsigned char bytes[4];
  } cell = {0};
  for (int i = 0; i < 4; i++) cell.bytes[i] = 0x11;
  assert(cell.word != 0x11111111);
  return 0;
}
