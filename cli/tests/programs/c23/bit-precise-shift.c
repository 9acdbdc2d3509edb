// expect: FALSE
// run: --64
// output: shift
int main(void) {
  unsigned _BitInt(12) x = 1;
  return x << 12;
}
