// expect: TRUE
// run: --enforce-contract skip --function skip --apply-loop-contracts --peel-first-iteration
// Only the first iteration shows that the text starts with a blank.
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
