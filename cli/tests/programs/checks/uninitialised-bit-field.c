// expect: FALSE
// run: --checks uninitialized --no-malloc-may-fail
// output: uninitialized
int main(void) {
  struct { unsigned a : 3, b : 3; } s;
  s.a = 1;
  return s.b;
}
