// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=atmega328p --steplimit 600M
// output: a status of the two-wire interface that does not follow from the last one
#include <util/twi.h>
void reach_error(void);
static void put(volatile uint8_t *port, uint8_t value) { *port = value; }
int main(void) {
  put(&PORTB, 1);
  put(&TWCR, _BV(TWINT) | _BV(TWSTA) | _BV(TWEN));
  loop_until_bit_is_set(TWCR, TWINT);
  if (TW_STATUS != TW_START) reach_error();
}
