// expect: FALSE
// run: --32
#include <string.h>
int __VERIFIER_nondet_int(void);
static int clear(char *p, char *end, int n) {
  if (n < 0 || p + n > end) return -1;
  memset(p, 0, n);
  return 0;
}
int main(void) {
  char buffer[16];
  return clear(buffer, buffer + sizeof buffer, __VERIFIER_nondet_int());
}
