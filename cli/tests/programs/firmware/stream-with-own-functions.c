// expect: UNKNOWN
// run: --target avr --steplimit 400M
// output: when and how the C library calls
#include <stdio.h>
static char sent[32];
static unsigned char length;
static int put(char character, FILE *stream) {
  sent[length++] = character;
  return 0;
}
static FILE output = FDEV_SETUP_STREAM(put, NULL, _FDEV_SETUP_WRITE);
int main(void) { fputc('A', &output); }
