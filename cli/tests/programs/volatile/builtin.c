// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
volatile int x;
int main(void) {
  check(__sync_fetch_and_add(&x, 1) == 0);
}
