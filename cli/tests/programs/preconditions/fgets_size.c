// expect: FALSE
#include <stdio.h>
int main(void) {
  char b[8] = "abc";
  fgets(b, 9, stdin);
}
