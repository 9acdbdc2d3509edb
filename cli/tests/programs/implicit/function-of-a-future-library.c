// expect: UNKNOWN
// run: --isystem future/include --steplimit 300M
// output: memfuture
// The header makes it a function of the C library, even if the program declares it again.
#include <string.h>

void memfuture(char *);
int main(void) {
  char key[16];
  memfuture(key);
}
