// expect: FALSE
// output: out-of-bounds read
int main(void) {
  struct {
    struct {
      int x;
    } a[2];
    int b;
  } s = {0};
  int i = 2;
  return (&s.a[i])->x;
  return 0;
}
