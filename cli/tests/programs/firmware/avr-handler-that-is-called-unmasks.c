// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=atmega328p --steplimit 400M
// output: a handler that is called unmasks
#include <avr/interrupt.h>
static volatile unsigned char index, counts[2];
ISR(INT0_vect, ISR_NAKED) { reti(); }
ISR(INT1_vect) { index = 2; }
int main(void) {
  EIMSK = 3;
  sei();
  counts[0] = 0;
  cli();
  INT0_vect();
  index = 0;
  counts[index] = 1;
}
