// options: competition
// Only the first comparison depends on where `x` lies.
int x, *p = &x;
int main(void) {
  if ((unsigned long)p > 2012) return 1;
  return (unsigned long)p >= 1;
}
