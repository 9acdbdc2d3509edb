// expect: FALSE
#include <string.h>
int main(void) {
  char b[8] = "abc";
  strncpy(b, "a", 9);
}
