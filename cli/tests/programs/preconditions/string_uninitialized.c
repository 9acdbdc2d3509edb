// expect: FALSE
// run: --checks uninitialized
#include <string.h>
int main(void) {
  char b[2];
  b[1] = 0;
  return strlen(b);
}
