// expect: FALSE
// run: --checks default,float-overflow
// output: float-overflow
int main(void) {
  double large = 1e200;
  double x = large;
  x *= x;
}
