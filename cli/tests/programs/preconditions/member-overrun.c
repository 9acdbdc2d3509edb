// expect: FALSE
// output: out-of-bounds write
#include <string.h>
int main(void) {
  struct {
    char a[8];
    void *p;
  } s;
  memcpy(s.a, "0123456789abcdef", 10);
  return 0;
}
