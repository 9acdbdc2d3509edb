// expect: FALSE
// run: --preset bmc-la
// run: --preset value-la
// run: --preset predicate-la
int main(void) {
  int a[4];
  for (int i = 0; i <= 4; i++) a[i] = i;
}
