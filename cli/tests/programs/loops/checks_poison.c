// expect: FALSE
// run: --preset bmc-la --checks uninitialized
// run: --preset value-la --checks uninitialized
// run: --preset predicate-la --checks uninitialized
int main(void) {
  struct { int v; } a = {0}, b = {0}, c;
  for (unsigned i = 0; i < 2; i++) { a = b; b = c; }
  return a.v;
}
