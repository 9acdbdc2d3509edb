// expect: UNKNOWN
// run: --stats --steplimit 1k
// output: the step limit was reached
// output: steps, did not end, 0 checks decided
unsigned input(void);

#define TEN(x) x x x x x x x x x x

int main(void) {
  unsigned sum = 0;
  TEN(sum ^= 100 / (input() % 4 + 1);)
  return sum > 0;
}
