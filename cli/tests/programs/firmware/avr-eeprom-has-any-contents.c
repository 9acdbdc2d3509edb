// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=atmega328p --steplimit 300M --verbose
// no-output: [unchecked-call] `eeprom_write_word
// output: unknown [unchecked-call] `eeprom_write_block(copy, &saved, sizeof copy)`
// output: proved [out-of-bounds-read] `table[copy[0] & 3]`
// output: unknown [out-of-bounds-read] `table[eeprom_read_word(&saved)]`
#include <avr/eeprom.h>
static uint16_t saved EEMEM = 2;
static uint8_t block[4] EEMEM;
char table[4];
int main(void) {
  uint8_t copy[4];
  eeprom_write_word(&saved, 1);
  eeprom_read_block(copy, block, sizeof copy);
  eeprom_write_block(copy, &saved, sizeof copy);
  return table[copy[0] & 3] + table[eeprom_read_word(&saved)];
}
