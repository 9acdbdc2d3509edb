// expect: FALSE
// run: --verbose
// output: blocked [out-of-bounds-write] `table[9]`
// output: it may be cut off by the operation at blocked-after-search.c:9:
int input(void);
int table[4];
int main(void) {
  int x = input();
  int square = x * x;
  if (x > 50000)
    table[9] = 1;
  return square;
}
