// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DHAS_SECOND_TABLE start-up.s --steplimit 600M
// output: 'ADC_IRQHandler'
static volatile unsigned char index, counts[2];
void ADC_IRQHandler(void) { index = 2; }
int main(void) {
  for (;;) counts[index] = 1;
}
