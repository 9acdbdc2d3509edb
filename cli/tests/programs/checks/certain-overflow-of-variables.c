// expect: FALSE
// run: --verbose
// output: error[shift-overflow]
// output: error[signed-overflow]
// output: error[out-of-bounds-write]
// no-output: blocked [
int table[4];
static int shifted(int bits) { return bits << 30; }
int main(void) {
  int count = 2147483646;
  count += 1;
  int mask = shifted(3);
  count += 1;
  if (mask < 0 && count < 0)
    table[4] = 1;
  return 0;
}
