// expect: UNKNOWN
// run: --apply-loop-contracts
// output: _Bool that a loop with a contract sets to neither 0 nor 1
union { _Bool flag; unsigned char byte; } u;
int main(void) {
  for (int i = 0; i < 3; i++) __CPROVER_assigns(i, u.flag) __CPROVER_loop_invariant(i >= 0) u.byte = 7;
  __CPROVER_assert(u.byte < 2, "");
}
