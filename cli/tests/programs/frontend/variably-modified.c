// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int main(void) {
  int n = 1, a[2][n], (*p)[n] = a;
  (int (*)[n++])0;
  __typeof__(*p++) row;
  check(n == 2 && p == a + 1);
}
