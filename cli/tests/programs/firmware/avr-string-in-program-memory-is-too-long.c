// expect: FALSE
// run: --cc avr-gcc -mmcu=atmega328p
// output: out-of-bounds-write
#include <avr/pgmspace.h>
int main(void) {
  char line[4];
  strcpy_P(line, PSTR("help"));
  return line[0];
}
