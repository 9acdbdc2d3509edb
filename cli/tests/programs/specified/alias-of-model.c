// expect: FALSE
// run: --64
// output: division-by-zero
#include <stddef.h>
#include <string.h>
void *__memcpy_chk(void *, const void *, size_t, size_t);
int main(void) {
  char divisor;
  __memcpy_chk(&divisor, "", 1, 1);
  return 1 / divisor;
}
