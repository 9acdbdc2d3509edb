// expect: TRUE
#include <assert.h>
typedef __attribute__((aligned(1))) unsigned unaligned;
int main(void) {
  unsigned char bytes[8] = {0};
  *(unaligned *)(bytes + 1) = 0x01010101;
  assert(bytes[0] == 0 && bytes[4] == 1 && *(const unaligned *)(bytes + 1) == 0x01010101);
}
