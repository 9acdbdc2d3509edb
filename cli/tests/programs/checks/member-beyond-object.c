// expect: FALSE
// run: --32
// output: out-of-bounds write
struct large { int near[8], far; };
int small[1], next[40];
int main(void) {
  ((struct large *)&small)->far = 1;
}
