// expect: FALSE
#include <stdio.h>
int main(void) {
  printf("%d %d", 1);
}
