// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int x;
volatile int *port(void) { return &x; }
int main(void) {
  check(*port() == 0);
}
