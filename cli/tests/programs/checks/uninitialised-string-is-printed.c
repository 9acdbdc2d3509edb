// expect: FALSE
// run: --checks uninitialized
// run: --checks default,uninitialized
// output: uninitialized-read
#include <stdio.h>
int main(void) {
  char text[8];
  text[7] = 0;
  printf("%s", text);
}
