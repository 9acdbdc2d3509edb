// expect: TRUE
// run: --cc avr-gcc -mmcu=atmega16
#include <avr/io.h>
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  char line[8] = {0}, word[8], digits[5];
  for (int i = 0; i < 7; i++) line[i] = UDR;
  if (sscanf(line, "%*s %s", word) > 0) UDR = word[0];
  UDR = itoa(UDR * 4, digits, 10)[0];
}
