// expect: FALSE
// run: --checks uninitialized --no-malloc-may-fail
// output: uninitialized
int input(void);
int main(void) {
  int x;
  if (input()) x = 1;
  return x;
}
