// What runs on the way out of two loops needs only the permission of the function.
// expect: TRUE
// run: --enforce-contract find --apply-loop-contracts
int find(int *out) __CPROVER_requires(__CPROVER_is_fresh(out, sizeof *out)) __CPROVER_assigns(*out) {
  for (int i = 0; i < 9; i++) __CPROVER_assigns(i) __CPROVER_loop_invariant(i >= 0)
    for (int k = 0; k < 9; k++) __CPROVER_assigns(k) __CPROVER_loop_invariant(k >= 0)
      if (i * k == 12) return *out = i;
  return *out = 0;
}
