// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DUNMASKS start-up.s --steplimit 400M
// output: whether the start-up code leaves interrupts masked
static int count, *next;
void UART_IRQHandler(void) { *next = 1; }
void SystemInit(void) { __asm volatile("cpsid i"); }
int main(void) {
  *(volatile unsigned *)0xe000e100 = 1;
  next = &count;
  __asm volatile("cpsie i");
  for (;;) {}
}
