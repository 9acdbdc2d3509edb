// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb
// output: the label '1', to which another statement
#include <assert.h>
int ticks;
void tick(void) { ticks++; }
int main(void) {
  __asm volatile("1: bl tick" ::: "r0", "r1", "r2", "r3", "lr", "memory");
  __asm volatile("subs r4, #1\n bne 1b" ::: "r4", "cc");
  assert(ticks <= 1);
}
