// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s
// output: UART_IRQHandler() interrupts
static int bytes[4], *next;
void UART_IRQHandler(void) { *next = 1; }
int main(void) {
  *(volatile unsigned *)0xe000e100 = 1;
  next = bytes;
  for (;;) {}
}
