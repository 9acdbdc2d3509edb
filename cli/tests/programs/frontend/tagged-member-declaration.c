// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct outer { struct inner { int x; }; enum { A }; char c; };
int main(void) {
  check(sizeof(struct outer) == 1);
}
