// expect: UNKNOWN
// run: --unwind 3
// output: is open
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_cover(i == 5);
}
