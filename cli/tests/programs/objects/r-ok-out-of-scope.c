// expect: FALSE
// run: --64 --checks assertions
int main(void) {
  int *p;
  {
    int x = 0;
    p = &x;
  }
  __CPROVER_assert(__CPROVER_r_ok(p, sizeof *p), "alive");
  return 0;
}
