// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 600M
// output: a register that does not hold what was written to it
void reach_error(void);
#define CONTROL (*(volatile unsigned *)0x40023800)
int main(void) {
  CONTROL |= 1;
  if (!(CONTROL & 1)) reach_error();
}
