// expect: FALSE
// output: signed integer overflow
int input(void);
int main(void) {
  long long a = input(), b = input();
  return a * b * a > 0;
}
