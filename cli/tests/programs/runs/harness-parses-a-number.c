// expect: FALSE
// run: --64 --steplimit 3G
// output: outside an array of 4 elements
// The values of a harness and the concrete library in one run.
#include <cpa.h>

int main(void) {
  int counts[4] = {0};
  char text[2] = {cpa_nondet_char(), 0};
  cpa_assume(text[0] != '9');
  double grade = strtod(text, NULL);
  return grade >= 0 && grade < 10 ? counts[(int)grade] : 0;
}
