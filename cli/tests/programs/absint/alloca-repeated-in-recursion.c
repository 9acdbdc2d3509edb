// expect: UNKNOWN
// run: --preset absint --steplimit 100M --verbose
// output: repeated stack allocation
// no-output: proved [use-after-scope] `*first`
// A return ends all blocks of its activation, not only the latest.
static char *first;
static void descend(int depth) {
  if (depth > 0) return descend(depth - 1), (void)(*first = 1);
  for (int i = 0; i < 2; i++) {
    char *block = __builtin_alloca(1);
    if (i == 0) first = block;
  }
}
int main(void) { descend(1); }
