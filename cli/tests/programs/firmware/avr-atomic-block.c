// expect: TRUE
// run: --target avr
// run: --target avr --device-memory 0x20-0xff
// run: --target avr --device-memory 0x20-0xff --volatile-inputs --checks memory
// output: interrupts start masked
void __VERIFIER_assert(int);
static volatile unsigned ticks = 255;
void __vector_1(void) __attribute__((signal, used));
void __vector_1(void) { ticks = 256; }
static char disable(void) { __asm__ volatile("cli" ::: "memory"); return 1; }
static void restore(const unsigned char *saved) { *(volatile unsigned char *)0x5f = *saved; }

int main(void) {
  unsigned now;
  __asm__ volatile("sei" ::: "memory");
  for (unsigned char saved __attribute__((cleanup(restore))) = *(volatile unsigned char *)0x5f,
       once = disable(); once; once = 0)
    now = ticks;
  __VERIFIER_assert(now == 255 || now == 256);
}
