// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [out-of-bounds-read] `table[index]`
// output: unknown [out-of-bounds-read] `table[position]`
// Nothing is known about `__run`, so it may call both functions.
void __run(void);
static int table[4], position;
int lookup(int index) { return table[index]; }
void move(void) { position = 4; }
int main(void) {
  int first = lookup(0);
  __run();
  return first ^ table[position];
}
