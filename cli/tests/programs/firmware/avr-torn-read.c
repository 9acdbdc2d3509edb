// expect: FALSE
// run: --target avr
// output: __vector_1() interrupts after `now = ticks`
// output: atomic up to 8 bits
void __VERIFIER_assert(int);
static volatile unsigned ticks = 255;
void __vector_1(void) __attribute__((signal, used));
void __vector_1(void) { ticks = 256; }

int main(void) {
  unsigned now;
  __asm__ volatile("sei" ::: "memory");
  now = ticks;
  __VERIFIER_assert(now == 255 || now == 256);
}
