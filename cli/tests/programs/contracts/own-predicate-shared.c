// expect: FALSE
// run: --replace-all-calls
// output: 9 |   swap(&x, &x);
_Bool is_cell(int *p) { return __CPROVER_is_fresh(p, sizeof *p); }
void swap(int *a, int *b) __CPROVER_requires(is_cell(a) && __CPROVER_is_fresh(b, sizeof *b));
int main(void) {
  int x, y;
  swap(&x, &y);
  swap(&x, &x);
}
