// expect: UNKNOWN
// run: --unwind 3
// output: bound
int main(void) {
  for (int i = 0; i < 3; i++) {}
  __CPROVER_assert(0, "beyond the bound");
}
