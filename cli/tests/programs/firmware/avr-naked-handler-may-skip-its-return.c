// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=atmega328p --steplimit 600M
// output: a branch in inline assembly
#include <avr/interrupt.h>
static volatile unsigned char index, counts[2];
ISR(INT0_vect, ISR_NAKED) {
  __asm volatile("sbic 0x03, 0\n reti");
  index = 2;
  reti();
}
int main(void) {
  EIMSK = 1;
  sei();
  for (;;) counts[index] = 1;
}
