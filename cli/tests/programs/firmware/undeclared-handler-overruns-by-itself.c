// expect: UNKNOWN
// run: --target arm-none-eabi
// output: possible out-of-bounds write
static unsigned count;
static char samples[4];

void ADC_IRQHandler(void) { samples[count++] = 1; }

int main(void) {
  for (;;) continue;
}
