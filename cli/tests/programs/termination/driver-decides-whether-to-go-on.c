// expect: UNKNOWN
// run: --64 --checks termination --steplimit 600M
// output: a loop waits for input
#include <cpa.h>
int main(void) {
  while (cpa_nondet_bool()) (void)cpa_nondet_int();
}
