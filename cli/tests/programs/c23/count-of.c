// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-16 clang
int main(void) {
  int grid[3][5], n = 6;
  char row[n];
  __VERIFIER_assert(_Countof(grid) == 3 && _Countof grid[0] == 5 && _Countof(long[7]) == 7);
  __VERIFIER_assert(_Countof(row) == 6 && _Countof("ab") == 3 && _Countof(grid[n++]) == 5 && n == 6);
}
