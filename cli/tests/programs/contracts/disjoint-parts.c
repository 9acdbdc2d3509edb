// expect: TRUE
// run: --replace-all-calls
void add(int *a, int *b) __CPROVER_requires(__CPROVER_is_fresh(a, 2 * sizeof *a) && __CPROVER_is_fresh(b, sizeof *b));
int main(void) {
  int all[3];
  add(all, all + 2);
}
