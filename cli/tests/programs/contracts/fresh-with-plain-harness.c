// expect: TRUE
// run: --enforce-contract set
void set(int *cell) __CPROVER_requires(__CPROVER_is_fresh(cell, sizeof *cell)) __CPROVER_assigns(*cell)
  __CPROVER_ensures(*cell == 1) { *cell = 1; }
int main(void) {
  int *cell;
  set(cell);
  return 0;
}
