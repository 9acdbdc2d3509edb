// expect: FALSE
// output: out of integer range
int main(void) {
  struct {
    int b : 3;
  } s;
  double d = 100;
  s.b = d;
  return 0;
}
