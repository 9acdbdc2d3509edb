// A write beyond its object is a violation, although it also leaves the inferred frame.
// run: --apply-loop-contracts --checks default
// expect: FALSE
// output: out-of-bounds-write
int main(void) {
  char text[100], *p = text;
  for (unsigned i = 0; i < 100; i++)
    __CPROVER_loop_invariant(i <= 100)
    p[i + 1] = 0;
}
