// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=atmega328p --steplimit 600M
// output: a status of the two-wire interface that does not follow from the last one
// Only a device that ignores TWEA reports a fifth byte.
#include <avr/interrupt.h>
#include <util/twi.h>
static unsigned char bytes[4], count;
ISR(TWI_vect) {
  if (TW_STATUS == TW_SR_SLA_ACK) count = 0;
  if (TW_STATUS == TW_SR_DATA_ACK) bytes[count++] = TWDR;
  _Bool is_full = TW_STATUS == TW_SR_DATA_ACK && count == 4;
  TWCR = _BV(TWINT) | _BV(TWEN) | _BV(TWIE) | (is_full ? 0 : _BV(TWEA));
}
int main(void) {
  TWCR = _BV(TWEN) | _BV(TWIE) | _BV(TWEA);
  sei();
  for (;;) {}
}
