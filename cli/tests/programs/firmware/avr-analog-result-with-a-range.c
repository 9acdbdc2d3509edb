// expect: FALSE
// run: --cc avr-gcc -mmcu=atmega328p --register 0x78+2,values=0-1023
// output: index 3 is outside
#include <avr/io.h>
static char counts[3];
int main(void) { counts[ADC >> 8] = 1; }
