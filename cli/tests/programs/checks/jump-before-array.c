// expect: FALSE
// output: out of scope
int f(int n) {
  int *p = 0;
l:
  if (p)
    return *p;
  int a[n];
  a[0] = 1;
  p = a;
  goto l;
}
int main(void) {
  f(2);
  return 0;
}
