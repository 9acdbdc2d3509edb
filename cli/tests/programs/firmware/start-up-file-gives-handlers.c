// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s
// output: the only interrupt handlers are 'UART_IRQHandler'
// The table gives the handler its number, so it does not run before it is enabled.
static int bytes[4], *next;
void UART_IRQHandler(void) { *next = 1; }
int main(void) {
  next = bytes;
  *(volatile unsigned *)0xe000e100 = 1;
  for (;;) {}
}
