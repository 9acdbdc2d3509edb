// expect: FALSE
// run: --confirm --self-check
// output: Confirmed:
// output: accepted by the self-check
// no-output: Not confirmed
// output: error[assertion]
// output: error[division-by-zero]
int input(void);
void reach_error(void) {}
int invert(int n) { return 100 / n; }
int main(void) {
  int n = input();
  if (n <= 0) reach_error();
  return invert(n);
}
