// expect: UNKNOWN
// run: --steplimit 20G
// run: --steplimit 100M
// run: --steplimit 30M
// output: no check fails, but
// A limit that ends the search for dead code must not make a vacuous proof TRUE.
int t[4];
int get(unsigned char x, unsigned char y) {
  if (((x ^ y) ^ y) != x) {
    t[x] = 1;
    t[y] = 2;
    t[x + 1] = 3;
    t[y + 1] = 4;
    t[x + 2] = 5;
    t[y + 2] = 6;
  }
  return 0;
}
