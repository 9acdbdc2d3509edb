// expect: UNKNOWN
// run: --no-test-cases
// output: blocked [out-of-bounds-read]
#include <stdio.h>
int main(void) {
  char *p = 0; size_t n = 0; int a[2] = {0};
  FILE *f = open_memstream(&p, &n);
  if (!f) return 0;
  n = 0;
  fputs("hello", f);
  fclose(f);
  return a[n];
}
