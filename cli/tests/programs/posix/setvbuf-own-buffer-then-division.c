// expect: FALSE
// output: division-by-zero
#include <stdio.h>
static char buffer[BUFSIZ];
int main(void) {
  setbuf(stdin, buffer);
  return 100 / (getchar() - '0');
}
