// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DTABLE=.reset start-up.s --steplimit 400M
// output: 'UART_IRQHandler'
static volatile unsigned char index, counts[2];
void UART_IRQHandler(void) { index = 2; }
int main(void) {
  *(volatile unsigned *)0xe000e100 = 1;
  for (;;) counts[index] = 1;
}
