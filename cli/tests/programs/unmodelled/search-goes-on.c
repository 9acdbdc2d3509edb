// expect: FALSE
// output: error[out-of-bounds-write]
// output: = 123456
// output: possible division by zero
// The store has a counterexample that needs nothing, beside one that needs a result.
#include <unistd.h>

int input(void);

int main(void) {
  char buffer[4];
  int key = input(), index = 0, divisor = 1;
  if (key == 1 && getpgrp() == 7000000) divisor = 0;
  if (key == 123456 || getppid() == 7000001) index = 4;
  buffer[index] = 1;
  return buffer[0 * key + index] / divisor;
}
