// expect: FALSE
#include <string.h>
int main(void) {
  char b[8] = "abc";
  strcpy(b, b + 1);
}
