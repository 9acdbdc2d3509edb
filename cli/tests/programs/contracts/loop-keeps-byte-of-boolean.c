// expect: FALSE
// run: --apply-loop-contracts
union { _Bool flag; unsigned char byte; } u;
int main(void) {
  u.byte = 7;
  for (int i = 0; i < 3; i++) __CPROVER_assigns(i, u.flag) __CPROVER_loop_invariant(i >= 0) {}
  __CPROVER_assert(u.byte < 2, "");
}
