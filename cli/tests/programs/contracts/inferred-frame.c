// expect: TRUE
// run: --apply-loop-contracts
// no-output: Warning
int nondet_int(void), last;
void note(int i) { last = i; }
int main(void) {
  char a[8], b[8];
  int which = nondet_int();
  for (int i = 0; i < 8; i++) __CPROVER_loop_invariant(0 <= i && i <= 8 && (i == 0 || last == i - 1)) {
    char *p = (which ? a : b) + i;
    *p = 0;
    note(i);
  }
  __CPROVER_assert(last == 7, "");
}
