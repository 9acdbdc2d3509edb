// expect: FALSE
// run: --preset bmc-la
// run: --preset value-la
// run: --preset predicate-la
int main(void) {
  char large[8], small[1];
  unsigned long a = (unsigned long)large, b = a;
  for (unsigned i = 0; i < 2; i++) { a = b; b = (unsigned long)small; }
  ((char *)a)[4] = 0;
}
