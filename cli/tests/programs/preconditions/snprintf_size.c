// expect: FALSE
#include <stdio.h>
int main(void) {
  char b[8] = "abc";
  snprintf(b, 9, "a");
}
