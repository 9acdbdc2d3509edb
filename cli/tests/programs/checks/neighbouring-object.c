// expect: FALSE
// run: --32
// output: out-of-bounds write
int input(void);
int a[4], b[40];
int main(void) {
  int *p = input() ? a : b;
  p[8] = 1;
}
