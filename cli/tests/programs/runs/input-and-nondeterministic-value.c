// expect: FALSE
// run: --64 --steplimit 2G --sample=./program --stop-on-fail --confirm
// output: with sanitizers)
#include <cpa.h>
#include <stdio.h>

int main(void) {
  char text[32];
  int length = snprintf(text, sizeof text, "%g", getchar() * 1000.0);
  if (length == 6) cpa_assert(cpa_nondet_int() != 1234);
}
