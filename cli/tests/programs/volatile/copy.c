// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct s { volatile int a; } s, t;
int main(void) {
  check((t = s, 1));
}
