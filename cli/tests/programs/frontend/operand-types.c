// expect: TRUE
// run: --32
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int main(void) {
  int x = 0;
  check(!__builtin_constant_p((x++, 1)));
  check(sizeof *(x ? (int *)0 : (void *)0) == 4);
  if (__builtin_expect(1LL << 32, 0)) reach_error();
}
