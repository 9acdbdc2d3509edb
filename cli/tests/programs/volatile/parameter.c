// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int x;
int get(volatile int p[]) { return *p; }
int main(void) {
  check(get(&x) == 0);
}
