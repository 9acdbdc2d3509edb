// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DENABLES start-up.s --steplimit 400M
// output: possible null pointer dereference
static int count, *next;
void UART_IRQHandler(void) { *next = 1; }
int main(void) {
  next = &count;
  *(volatile unsigned *)0xe000e100 = 1;
  for (;;) {}
}
