// expect: FALSE
// run: --verbose
// output: error[out-of-bounds-read]
// output: error[write-to-constant]
// output: proved [out-of-bounds-read] `names[i][1]`
// output: proved [out-of-bounds-write] `*names[i]`
// no-output: unknown [
// So many objects have their sizes and kinds in a table.
unsigned __VERIFIER_nondet_uint(void);
char own[3];
char *names[] = {own,  "bb", "cc", "dd", "ee", "ff", "gg", "hh", "ii", "jj",
                 "kk", "ll", "mm", "nn", "oo", "pp", "qq", "rr", "s",  "tt"};
int main(void) {
  unsigned i = __VERIFIER_nondet_uint();
  if (i >= 20) return 0;
  if (i < 2) *names[i] = 1;
  if (names[i][1] == 'x') return 1;
  return names[i][2];
}
