// expect: FALSE
// run: --32
// output: out-of-bounds write
int main(void) {
  int a[2], *p = a;
  p[0x40000000] = 1;
}
