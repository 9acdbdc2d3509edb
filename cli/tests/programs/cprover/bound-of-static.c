// expect: TRUE
// run: --unwind 8 --unwindset __CPROVER_file_local_bound_of_static_c_quick_sum.0:3
// The bound is for `quick_sum`, although its name ends in that of `sum`.
static int quick_sum(void) {
  int total = 0;
  for (int i = 0; i < 2; i++) total += i;
  return total;
}
static int sum(void) {
  int total = 0;
  for (int i = 0; i < 5; i++) total += i;
  return total;
}
int main(void) { return quick_sum() + sum(); }
