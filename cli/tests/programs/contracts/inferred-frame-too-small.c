// expect: UNKNOWN
// run: --apply-loop-contracts
// output: write that needs an assigns clause in a loop contract
static int last, *place = &last;
static void note(int i) { int **at = &place; **at = i; }
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_loop_invariant(i >= 0) { note(i); }
}
