// expect: UNKNOWN
// run: --verbose
// output: invalid or incompatible function pointer
// output: proved [out-of-bounds-read] `table[own]`
// no-output: proved [out-of-bounds-read] `table[count]`
// no-output: proved [out-of-bounds-read] `table[index]`
// no-output: unreachable [
typedef void (*Visitor)(int (*)(int));
Visitor find_visitor(void);
int count;
static int table[4], own;
static int get(int index) { return table[index]; }
int main(void) {
  Visitor visit = find_visitor();
  if (!visit || visit == (Visitor)get) return 0;
  own = 1;
  get(0);
  visit(get);
  return table[own] ^ table[count];
}
