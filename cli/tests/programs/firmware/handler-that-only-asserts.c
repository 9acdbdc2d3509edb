// expect: UNKNOWN
// run: --verbose --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M
// output: not seen to enable
#include <assert.h>
static volatile int level;
static void check(void) { assert(level < 4); }
__attribute__((used, section(".isr_vector"))) static void (*const vectors[])(void) = {check};
int main(void) {
  level = 7;
  for (;;) {}
}
