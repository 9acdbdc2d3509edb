// expect: FALSE
#include <string.h>
int main(void) {
  char a[3] = "abc";
  strlen(a);
}
