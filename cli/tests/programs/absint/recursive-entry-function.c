// expect: FALSE
// run: --function depth --stop-on-fail
// depth(4) reads table[4]; UBSan reports it. The loop only keeps the first search from getting there.
static int table[4];

int depth(int n) {
  unsigned mixed = 1;
  for (long i = 0; i < 3000000; i++) mixed = mixed * mixed + 3 * mixed + 7;
  if (n > 0 && n < 4) return depth(n - 1) & 1;
  return mixed & 1 ? table[n] : 0;
}
