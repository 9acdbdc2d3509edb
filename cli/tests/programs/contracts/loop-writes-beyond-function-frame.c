// expect: FALSE
// run: --64 --enforce-contract wipe --apply-loop-contracts --function harness
// output: outside-frame
// The last iteration writes a byte that the function's assigns clause leaves out; CBMC 6.6 with --dfcc reports it.
struct block { short cell[64]; };
void wipe(struct block *b)
  __CPROVER_requires(__CPROVER_is_fresh(b, sizeof *b))
  __CPROVER_assigns(__CPROVER_object_upto(b, sizeof *b - 1))
{
  for (unsigned i = 0; i < 64; i++)
    __CPROVER_loop_invariant(i <= 64)
    __CPROVER_decreases(64 - i)
  {
    b->cell[i] = 0;
  }
}
void harness(void) { struct block *b; wipe(b); }
