// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct { int a; union { int volatile b; }; } s, *p = &s;
int main(void) {
  check(p->b == 0);
}
