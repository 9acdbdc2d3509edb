// expect: UNKNOWN
// run: --preset absint --verbose
// output: blocked [out-of-bounds-read] `table[index]`: called-by-name.c:12:3: not supported
// output: unknown [out-of-bounds-read] `table[position]`
// Nothing is known about `__Run`, so it may call both functions.
void __Run(void);
static int table[4], position;
int lookup(int index) { return table[index]; }
void move(void) { position = 4; }
int main(void) {
  int first = lookup(0);
  __Run();
  return first ^ table[position];
}
