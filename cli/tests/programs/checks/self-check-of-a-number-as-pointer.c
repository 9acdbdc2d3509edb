// expect: UNKNOWN
// run: --self-check --preset absint --steplimit 1G
// output: the self-check accepted
// After an unsupported operation, the modular pass knows `ap` only as a number.
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
int __VERIFIER_nondet_int(void);
static char *grow(char *s) { char *n = realloc(s - 1, 30); return n ? n + 1 : 0; }
static void fmt(char *s, const char *f, ...) {
  va_list ap; long v = 0;
  va_start(ap, f);
  while (*f) {
    if (s[-1] == 1) s = grow(s);
    if (*f == '%') {
      f++;
      if (*f == 'i') v = va_arg(ap, int);
      else if (*f == 'u') {
        v = va_arg(ap, unsigned);
        s = *(char **)s; memcpy(s, &v, v & 7);
      }
    }
    f++;
  }
  va_end(ap);
}
int main(void) {
  char *p = malloc(30);
  int n = __VERIFIER_nondet_int();
  if (!p) return 0;
  p[0] = n;
  fmt(p + 1, "%i ", n); return 0; }
