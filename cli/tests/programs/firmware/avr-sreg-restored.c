// expect: FALSE
// run: --target avr
void __VERIFIER_assert(int);
static volatile unsigned ticks = 255;
void __vector_1(void) __attribute__((signal, used));
void __vector_1(void) { ticks = 256; }

int main(void) {
  unsigned now;
  __asm__ volatile("sei" ::: "memory");
  unsigned char saved = *(volatile unsigned char *)0x5f;
  __asm__ volatile("cli");
  *(volatile unsigned char *)0x5f = saved;
  now = ticks;
  __VERIFIER_assert(now == 255 || now == 256);
}
