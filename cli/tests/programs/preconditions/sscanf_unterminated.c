// expect: FALSE
#include <stdio.h>
int main(void) {
  char a[3] = "abc";
  int x;
  sscanf(a, "%d", &x);
}
