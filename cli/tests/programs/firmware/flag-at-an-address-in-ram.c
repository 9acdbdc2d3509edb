// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000
// output: neither --device-memory nor --svd declares
#include <stdint.h>
int main(void) {
  volatile uint32_t *flag = (volatile uint32_t *)0x20007ffc;
  *flag = 0xf01669ef;
}
