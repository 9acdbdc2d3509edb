// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000
// output: what a device may write to memory
// The device may assemble the address, and then write the answer.
#include <stdint.h>
void reach_error(void);
#define MAILBOX (*(volatile uint32_t *)0x40000000)
static volatile uint8_t answer;
int main(void) {
  struct { uint32_t code; volatile uint8_t *buffer; } command = {1, &answer};
  for (unsigned i = 0; i < sizeof command; i++) MAILBOX = ((uint8_t *)&command)[i];
  if (answer) reach_error();
}
