// expect: UNKNOWN
// run: --verbose
// output: call of '__builtin_unknown'
// output: proved [out-of-bounds-read] `table[count]`
// A builtin neither names a variable nor calls a function that its operands lead to.
void __builtin_unknown(long);
int table[4], count;
static void set(void) {}
int main(void) {
  __builtin_unknown((long)set);
  return table[count];
}
