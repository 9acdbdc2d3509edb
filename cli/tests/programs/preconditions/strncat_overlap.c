// expect: FALSE
#include <string.h>
int main(void) {
  char b[8] = "abc";
  strncat(b, b, 1);
}
