// expect: FALSE
#include <string.h>
int main(void) {
  char a[3] = "abc";
  char b[8] = "abc";
  void *(*copy)(void *, const void *, size_t) = memcpy;
  copy(a, b, 4);
}
