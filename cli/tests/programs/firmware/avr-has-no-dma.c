// expect: TRUE
// run: --cc avr-gcc -mmcu=atmega328p
#include <avr/io.h>
static unsigned char index, counts[2];
int main(void) {
  UDR0 = (unsigned)&index;
  counts[index] = 1;
}
