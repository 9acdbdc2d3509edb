// expect: FALSE
// run: --cc avr-gcc -mmcu=atmega328p
// output: does not fit in `int`
#include <avr/io.h>
int main(void) { return UDR0 * 300; }
