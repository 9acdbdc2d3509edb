// expect: UNKNOWN
// output: an operation cannot be checked
// no-output: add the file that defines it
#include <stdio.h>
static char buffer[1024];
int main(void) {
  return setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
}
