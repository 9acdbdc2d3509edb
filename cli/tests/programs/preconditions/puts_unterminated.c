// expect: FALSE
#include <stdio.h>
int main(void) {
  char a[3] = "abc";
  puts(a);
}
