// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb
// output: inline assembly that uses 'bx'
#include <assert.h>
static void task(int argument) { assert(0); }
__attribute__((naked)) void start(void (*code)(int)) { __asm volatile("mov lr, r0\n bx lr"); }
int main(void) { start(task); }
