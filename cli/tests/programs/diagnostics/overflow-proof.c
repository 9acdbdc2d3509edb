// expect: TRUE
// run: --spec ../../../../examples/no-overflow.prp --self-check
// run: --checks all --self-check
// output: accepted by the self-check
int input(void);
int main(void) {
  int n = input(), i = 0;
  while (i < n) i++;
  return i;
}
