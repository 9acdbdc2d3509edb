// expect: UNKNOWN
// run: --stats --steplimit 1k
// output: the step limit was reached
// output: steps, did not end, 0 checks decided
unsigned input(void);

#define TEN(x) x x x x x x x x x x

int main(void) {
  // The floor knows no relations, so it leaves these checks to the passes.
  unsigned sum = 0, low, high;
  TEN(low = input() % 4; high = low + 1; sum ^= 100 / (high - low);)
  return sum > 0;
}
