// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DTABLE=.reset -DHAS_NMI start-up.s --steplimit 400M
// output: 'on_power_loss'
static volatile unsigned char index, counts[2];
void on_power_loss(void) { index = 2; }
int main(void) {
  __asm volatile("cpsid i");
  index = 0;
  counts[index] = 1;
}
