// expect: TRUE
#include <assert.h>
#include <stdio.h>
#include <string.h>
int main(void) {
  char digits[9];
  sprintf(digits, "%b %04hhB", 5u, 258);
  assert(strcmp(digits, "101 0010") == 0);
}
