// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 600M
// output: what the register of a divider holds
// If the clock is running already, the divider has been set before.
#define STATUS (*(volatile unsigned *)0x40023808)
#define PLL (*(volatile unsigned *)0x40023804)
int main(void) {
  if (!(STATUS & 8)) PLL = 4;
  return 8000000 / (PLL & 63);
}
