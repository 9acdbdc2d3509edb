// expect: FALSE
// run: --verbose --preset bmc-sat
// output: blocked [out-of-bounds-write] `table[x % 4]`
// output: proved [out-of-bounds-read] `table[x % 3]`
unsigned input(void);
double sin(double);
int table[4];
int main(void) {
  unsigned x = input(), quotient = 7 / x;
  // The sine is over-approximated, so no execution is confirmed that gets to the store.
  if (x > 9 && sin(x) > 0.5) table[x % 4] = 1;
  return quotient + table[x % 3];
}
