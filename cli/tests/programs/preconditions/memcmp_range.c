// expect: FALSE
#include <string.h>
int main(void) {
  char a[3] = "abc";
  return memcmp(a, "xyzw", 4);
}
