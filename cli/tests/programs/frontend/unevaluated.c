// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int x, f(void), size = sizeof(x++) + sizeof f();
int main(void) {
  char a[5];
  check(size == 8 && x == 0);
  check(sizeof(int (*)[++x]) == 8);
  check(x == 0 && sizeof __builtin_choose_expr(1, a, x) == 5);
}
