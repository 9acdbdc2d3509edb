// expect: TRUE
// run: --preset bmc-la
// run: --preset predicate-la
int main(void) {
  static unsigned a[1000000];
  unsigned sum = 0;
  for (unsigned i = 0; i < 1000000; i++) sum += a[i];
}
