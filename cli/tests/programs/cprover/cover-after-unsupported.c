// expect: UNKNOWN
// output: `__CPROVER_cover(x == 1)` is open
int main(void) {
  int x = 0;
  __CPROVER_change(&x);
  __CPROVER_cover(x == 1);
}
