// expect: FALSE
// output: null-dereference
#include <stdio.h>

int main(void) {
  stdin = fopen("no-such-file", "r");
  return getchar() == '#';
}
