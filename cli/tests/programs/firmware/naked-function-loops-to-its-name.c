// expect: TRUE
// run: --target arm-none-eabi
static unsigned char index, counts[2];
__attribute__((naked)) void delay(unsigned count) { __asm("subs r0, #1\n bne delay\n bx lr"); }
int main(void) {
  delay(100);
  counts[index] = 1;
}
