// expect: FALSE
// run: --stats
// output: Pass modular:
// output: steps, ended, 1 check decided
// output: Engine execution:
// output: steps, 1 check decided
unsigned input(void);

int main(void) {
  unsigned safe = 100 / (input() % 4 + 1);
  return safe / input() > 0;
}
