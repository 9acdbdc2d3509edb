// expect: FALSE
// run: --checks default,nan
// output: not-a-number
int main(void) {
  long double zero = 0;
  zero / zero;
}
