// expect: UNKNOWN
// run: --target arm-none-eabi --interrupt handler --steplimit 600M
// output: jumps to the label '1'
static volatile unsigned char index, counts[2];
void from_task(void) {}
void from_main(void) { index = 2; }
__attribute__((naked)) void handler(void) {
  __asm("tst lr, #4");
  __asm("beq 1f");
  __asm("b from_task");
  __asm("1: b from_main");
}
int main(void) {
  for (;;) counts[index] = 1;
}
