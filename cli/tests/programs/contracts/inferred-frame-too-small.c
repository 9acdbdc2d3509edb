// expect: UNKNOWN
// run: --apply-loop-contracts
// output: write that needs an assigns clause in a loop contract
static int last, *place = &last;
static int *find(void) { return place; }
static void note(int i) { *find() = i; }
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_loop_invariant(i >= 0) { note(i); }
}
