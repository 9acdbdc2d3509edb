// expect: TRUE
// run: --preset bmc-la
// run: --preset predicate-la
int main(void) {
  int a[8];
  for (unsigned i = 0; i < 1000000; i++) a[i % 8] = 1;
}
