#include <complex.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static long double values[] = {0, -0.0, 1 / 3.0L, -2.5, 1e19L, LDBL_MAX, LDBL_TRUE_MIN, INFINITY, NAN, -NAN};

static void print(const char *format, ...) {
  va_list list;
  va_start(list, format);
  vprintf(format, list);
  va_end(list);
}

#define SHOW(call) { errno = 0; long double result = call; print("%s %La %d\n", #call, result, errno); }

int main(void) {
  long double (*root)(long double) = sqrtl, part;
  int exponent;
  for (int i = 0; i < 10; i++) {
    long double x = values[i];
    printf("%Lf|%+030.20Le|%-12LG|%#.0llf|%020La|%d %g\n", x, x, x, x, x, i, (double)x);
    SHOW(root(x)) SHOW(logl(x)) SHOW(sinl(x)) SHOW(floorl(x)) SHOW(fabsl(x)) SHOW(expl(i)) SHOW(ldexpl(x, -70))
    SHOW(frexpl(x, &exponent)) SHOW(exponent) SHOW(modfl(x, &part)) SHOW(part) SHOW(llroundl(x)) SHOW(ilogbl(x))
    SHOW(fpclassify(x)) SHOW((float)x) SHOW(fmal(x, 3, -1))
    for (int j = 0; j < 10; j++) {
      long double y = values[j];
      SHOW(x + y) SHOW(x - y) SHOW(x * y) SHOW(x / y) SHOW(x < y) SHOW(powl(x, y)) SHOW(fmodl(x, y))
    }
  }
  char *end;
  SHOW(strtold(" 0.1e-4000 rest", &end)) SHOW(*end) SHOW(strtold("1e5000", NULL)) SHOW(strtold("none", &end))
  SHOW(sscanf("18446744073709551615 7", "%Lf%d", &part, &exponent)) SHOW(part) SHOW((unsigned long)part)
  printf("%2$Lg %1$d\n", exponent, part);
  SHOW(cimagl(conjl(part * I))) SHOW(creal(exponent + I))
}
