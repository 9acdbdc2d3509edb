// expect: TRUE
// run: --preset absint --checks assertions,memory,overflow,division,shift
// A return ends no block of a caller, and neither does the end of a compound statement.
int __VERIFIER_nondet_int(void);
static char *latest;
static void descend(void) {
  if (__VERIFIER_nondet_int()) return;
  char *own;
  { latest = own = __builtin_alloca(1); }
  descend();
  *own = 1;
}
int main(void) { descend(); }
