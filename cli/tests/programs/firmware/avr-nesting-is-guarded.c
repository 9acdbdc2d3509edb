// expect: TRUE
// run: --target avr
volatile unsigned char busy, phase, counts[4];
__attribute__((signal)) void __vector_1(void) {
  if (busy) return;
  busy = 1;
  __asm__ volatile("sei");
  if (++phase == 4) phase = 0;
  counts[phase]++;
  __asm__ volatile("cli");
  busy = 0;
}
int main(void) {}
