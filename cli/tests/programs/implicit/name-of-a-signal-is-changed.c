// expect: UNKNOWN
// run: --verbose --steplimit 300M
// output: write-to-constant
#include <string.h>

int main(void) {
  char *name = strsignal(2);
  if (name[0] == 'I') name[0] = 'i';
}
