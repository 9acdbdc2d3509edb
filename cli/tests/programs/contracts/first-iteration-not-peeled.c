// expect: FALSE
// run: --enforce-contract skip --function skip --apply-loop-contracts
// output: the postcondition does not hold
int skip(const char *text, unsigned size)
  __CPROVER_requires(size > 0 && size < 99 && __CPROVER_is_fresh(text, size))
  __CPROVER_ensures(__CPROVER_return_value == 0 || text[0] == ' ')
{
  unsigned i = 0;
  for (; i < size; i++) __CPROVER_loop_invariant(i <= size) {
    if (text[i] != ' ') break;
  }
  return i;
}
