// expect: FALSE
// run: --checks uninitialized
// output: uninitialized-read
#include <stdlib.h>
int main(void) {
  char text[4];
  text[3] = 0;
  atoi(text);
}
