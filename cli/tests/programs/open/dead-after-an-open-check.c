// expect: UNKNOWN
// run: --no-test-cases --64 --verbose --steplimit 200M
// output: proved [division-by-zero] `1 / zero`: dead code
int getpgrp(void), table[10];
int main(void) {
  int group = getpgrp(), zero = 0;
  table[group] = 1;
  return group >= 10 ? 1 / zero : 0;
}
