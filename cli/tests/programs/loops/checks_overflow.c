// expect: FALSE
// run: --preset bmc-la
// run: --preset value-la
// run: --preset predicate-la
int main(void) {
  int x = 2147483644;
  for (unsigned i = 0; i < 4; i++) x++;
}
