// expect: FALSE
// output: out-of-bounds
int main(void) {
  int n = 4;
  int a[n][n];
  int (*p)[n] = a;
  long i = 1L << 60;
  p[i][0] = 1;
  return 0;
}
