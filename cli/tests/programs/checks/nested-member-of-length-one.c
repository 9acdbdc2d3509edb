// expect: FALSE
// output: out-of-bounds write
int main(void) {
  struct {
    struct {
      int n, a[1];
    } i;
    int z;
  } s;
  int k = 1;
  s.i.a[k] = 1;
  return 0;
}
