// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop waits for input
// no-output: ends, as
int input(void);
int main(void) {
  while (input()) {}
}
