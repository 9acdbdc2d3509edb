// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int f(int);
int (*next)(int) = f;
int f(int n) { int a[1] = {n}; if (n) next(n - 1); return a[0]; }
int main(void) {
  check(f(2) == 2);
}
