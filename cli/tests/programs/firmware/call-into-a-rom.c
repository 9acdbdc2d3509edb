// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000
// output: code at 0x1fff1ff1
#include <stdint.h>
typedef void (*Service)(uint32_t *command, uint32_t *result);
static const Service service = (Service)0x1fff1ff1;
static uint8_t table[4];
int main(void) {
  uint32_t command = 58, result = 0;
  service(&command, &result);
  return table[result & 7];
}
