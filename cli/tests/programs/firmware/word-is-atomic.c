// expect: TRUE
// run: --target arm-none-eabi
void __VERIFIER_assert(int);
static volatile unsigned ticks = 255;
void __vector_1(void) __attribute__((interrupt, used));
void __vector_1(void) { ticks = 256; }

int main(void) {
  unsigned now;
  now = ticks;
  __VERIFIER_assert(now == 255 || now == 256);
}
