// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --stop-on-fail
// output: division by zero
#define CONTROL (*(volatile unsigned *)0x40023800)
static int divisor;
int main(void) {
  CONTROL |= 1;
  while (!(CONTROL & 2)) {}
  return 1 / divisor;
}
