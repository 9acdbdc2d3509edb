// expect: TRUE
// run: --32
// output: Target: i386, ILP32
int main(void) {
  assert(sizeof(long) == 4);
}
