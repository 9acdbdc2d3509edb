// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=atmega328p --steplimit 600M
// output: the range of an analog input
// The converter has ten bits.
#include <avr/io.h>
static char counts[4];
int main(void) { counts[ADC >> 8] = 1; }
