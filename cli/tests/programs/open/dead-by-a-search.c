// expect: TRUE
// run: --verbose
// output: `1 / zero`: dead code
// no-output: - 3)`: dead code
unsigned char input(void);
int main(void) {
  int number = input(), zero = 0;
  if ((number * number & 3) == 2) return 1 / zero;
  return 1 / ((number * number & 3) - 3);
}
