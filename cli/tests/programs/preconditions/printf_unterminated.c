// expect: FALSE
#include <stdio.h>
int main(void) {
  char a[3] = "abc";
  printf("%d %s", 1, a);
}
