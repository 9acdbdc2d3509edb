// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int x;
int main(void) {
  check(*({ volatile __typeof__(x) *p = &x; p; }) == 0);
}
