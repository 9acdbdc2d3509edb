// expect: FALSE
// run: --checks default,termination
// output: error[non-termination]
// no-output: error[null
// no-output: error[division
// The clause is only a guess, and its evaluation has no checks.
unsigned char input(void);

int main(void) {
  int *none = 0, step = input();
  for (int left = 9; left > 0; left--) __CPROVER_decreases(left / step) {}
  for (int left = 9; left > 0; left -= step) __CPROVER_decreases(left + *none) {}
}
