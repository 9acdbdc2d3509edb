// expect: TRUE
// run: --steplimit 2G --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt systick_handler
// output: 'systick_handler' is the handler of SysTick
#include <stdint.h>
#define REG(address) (*(volatile uint32_t *)(address))

static void (*volatile on_tick)(void);
static uint32_t ticks;
static void count(void) { ticks++; }

void systick_handler(void) { on_tick(); }

int main(void) {
  on_tick = count;
  REG(0xe000e014) = 999;
  REG(0xe000e010) = 7;
  for (;;) {}
}
