// expect: TRUE
// run: --64 --checks assertions
// output: calls of 'f' use its external definition
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
inline int f(void) { return 1; }
extern inline __attribute__((gnu_inline, always_inline)) int g(void) { return 1; }
int main(void) {
  check(f() == 2);
  check(g() == 1);
}
