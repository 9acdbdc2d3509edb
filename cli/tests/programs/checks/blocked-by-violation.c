// expect: FALSE
// run: --list-open
// output: blocked [out-of-bounds-read] `a[n]`
// output: it may be cut off by the operation at blocked-by-violation.c:8:
int input(void);
int a[4];
int main(void) {
  for (int i = 0; i <= 4; i++) a[i] = 1;
  int n = input();
  return a[n];
}
