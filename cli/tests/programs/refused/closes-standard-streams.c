// expect: UNKNOWN
// run: --preset absint --verbose -D_GNU_SOURCE
// output: unknown [use-after-free]
#include <stdio.h>
int main(void) {
  FILE *out = stdout;
  fcloseall();
  return fputc('x', out);
}
