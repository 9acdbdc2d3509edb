// The store is traced through a local pointer and a global one.
// expect: TRUE
// run: --apply-loop-contracts
static int last, *place = &last;
static void note(int i) { int **at = &place; **at = i; }
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_loop_invariant(i >= 0) { note(i); }
}
