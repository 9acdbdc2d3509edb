// expect: TRUE
// run: --checks termination
// output: `at` increases
unsigned input(void);
int main(void) {
  unsigned at = input(), base = input(), end = input();
  while (at + base < end) at++;
}
