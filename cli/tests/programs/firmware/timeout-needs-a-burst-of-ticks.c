// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --preset execution --interrupt tick
#include <stdint.h>
static volatile uint32_t ticks;
static uint8_t entries[4];
void tick(void) { ticks++; }
int main(void) {
  for (;;) {
    uint32_t start = ticks;
    if (ticks - start > 300) entries[ticks - start] = 0;
  }
}
