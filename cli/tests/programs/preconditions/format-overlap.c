// expect: FALSE
// output: overlapping
#include <stdio.h>
int main(void) {
  char b[16] = "ab";
  snprintf(b, 16, "%s!", b);
  return 0;
}
