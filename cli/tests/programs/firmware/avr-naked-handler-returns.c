// expect: TRUE
// run: --cc avr-gcc -mmcu=atmega328p
#include <avr/interrupt.h>
static volatile unsigned char is_due, counts[2];
EMPTY_INTERRUPT(INT1_vect)
ISR(INT0_vect, ISR_NAKED) {
  is_due = 1;
  reti();
  is_due = 2;
}
int main(void) {
  EIMSK = 3;
  sei();
  for (;;) counts[is_due] = 1;
}
