// expect: UNKNOWN
// run: --preset bmc-incremental
// output: a locale other than "C"
#include <assert.h>
#include <locale.h>
#include <stdio.h>
int main(void) {
  setlocale(LC_ALL, "");
  double value = 0;
  sscanf("1,5", "%lf", &value);
  assert(value == 1);
}
