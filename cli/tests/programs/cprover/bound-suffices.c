// expect: FALSE
// run: --unwind 1 --unwindset main.0:4
int main(void) {
  for (int i = 0; i < 3; i++) {}
  __CPROVER_assert(0, "within the bound");
}
