// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s
static volatile unsigned char index, counts[2];
void uart(void) __asm__("UART_IRQHandler");
void uart(void) { index = 2; }
int main(void) {
  *(volatile unsigned *)0xe000e100 = 1;
  for (;;) counts[index] = 1;
}
