// expect: FALSE
// output: out-of-bounds read
int input(void);
int main(void) {
  struct { int a[2], b; } s = {0};
  return s.a[input() & 2];
}
