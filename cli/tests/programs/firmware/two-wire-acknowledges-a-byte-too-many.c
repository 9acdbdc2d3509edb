// expect: FALSE
// run: --cc avr-gcc -mmcu=atmega328p
// output: out-of-bounds write
// The driver still acknowledges when its buffer is full.
#include <avr/interrupt.h>
#include <util/twi.h>
static unsigned char bytes[4], count;
ISR(TWI_vect) {
  if (TW_STATUS == TW_SR_SLA_ACK) count = 0;
  if (TW_STATUS == TW_SR_DATA_ACK) bytes[count++] = TWDR;
  _Bool is_full = TW_STATUS == TW_SR_DATA_ACK && count == 5;
  TWCR = _BV(TWINT) | _BV(TWEN) | _BV(TWIE) | (is_full ? 0 : _BV(TWEA));
}
int main(void) {
  TWCR = _BV(TWEN) | _BV(TWIE) | _BV(TWEA);
  sei();
  for (;;) {}
}
