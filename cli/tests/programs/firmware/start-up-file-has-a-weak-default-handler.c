// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DIS_DEFAULT_WEAK start-up.s
// output: Default_Handler() interrupts
// With GNU binutils 2.40, the aliases stay in assembly, but their branch goes to the function in C
// (findings/gas-alias-of-weak-default-handler.sh).
static volatile unsigned char index, counts[2];
void Default_Handler(void) { index = 2; }
int main(void) {
  *(volatile unsigned *)0xe000e100 = 1;
  for (;;) counts[index] = 1;
}
