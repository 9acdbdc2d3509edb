// expect: TRUE
// run: --64
// A pointer has at most 18 characters, although its digits are not modelled.
#include <stdio.h>

int main(void) {
  char text[21];
  sprintf(text, "[%p]", (void *)text);
  return 0;
}
