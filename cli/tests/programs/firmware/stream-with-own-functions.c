// expect: UNKNOWN
// run: --target avr
// output: may call the program's 'put'
// output: blocked [out-of-bounds-write]
#include <stdio.h>
static char sent[32];
static unsigned char length;
static int put(char character, FILE *stream) {
  sent[length++] = character;
  return 0;
}
static FILE output = FDEV_SETUP_STREAM(put, NULL, _FDEV_SETUP_WRITE);
int main(void) { fputc('A', &output); }
