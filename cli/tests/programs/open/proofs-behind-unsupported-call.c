// expect: UNKNOWN
// run: --verbose
// output: proved [out-of-bounds-read] `table[local]`
// output: proved [out-of-bounds-read] `table[own]`
// output: proved [out-of-bounds-read] `table[indices[1]]`
// output: blocked [out-of-bounds-read] `table[given[0]]`
// output: blocked [out-of-bounds-read] `table[changed]`
void __Reserved(unsigned *);
static unsigned table[4], own = 1, changed = 1;
static void change(void) { changed = 4; }
void (*hook)(void);
int main(void) {
  unsigned local = 2, indices[2] = {0, 3}, given[1] = {0};
  hook = change;
  __Reserved(given);
  unsigned sum = table[local];
  sum += table[own];
  sum += table[indices[1]];
  sum += table[given[0]];
  return sum + table[changed];
}
