// expect: FALSE
#include <string.h>
int main(void) {
  char b[8] = "abc";
  memcpy(b, 0, 0);
}
