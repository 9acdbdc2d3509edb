// expect: FALSE
// run: --64 --checks termination
// output: its state repeats
// A harness may choose the same values for ever, whereas a file ends.
#include <cpa.h>
int main(void) {
  for (int phase = 1; phase != 0; phase = phase * 2 % 11) {
    int event = cpa_nondet_int();
    if (event != 1) break;
  }
}
