// expect: UNKNOWN
// run: --verbose
// output: invalid or incompatible function pointer
// output: proved [out-of-bounds-read] `table[local]`
// output: proved [out-of-bounds-read] `table[indices[1]]`
// no-output: proved [out-of-bounds-read] `table[given]`
typedef void Handler(unsigned *);
Handler *find_handler(void);
static unsigned table[4];
int main(void) {
  unsigned local = 2, indices[2] = {0, 3}, given = 0;
  Handler *handler = find_handler();
  if (handler) handler(&given);
  unsigned sum = table[local];
  sum += table[indices[1]];
  return sum + table[given];
}
