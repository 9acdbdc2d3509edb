// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
volatile struct { int a[2]; } s;
int main(void) {
  check(*(s.a + 1) == 0);
}
