// expect: FALSE
// run: --apply-loop-contracts
// no-output: outside-frame
int main(void) {
  struct { int x, y; } s = {0, 0}, *p = &s;
  for (int i = 0; i < 3; i++) __CPROVER_assigns(i) __CPROVER_loop_invariant(i >= 0) s.y = 1;
  __CPROVER_assert(p->y == 0, "");
}
