// expect: TRUE
// run: --64
// no-output: Assumed: an enumeration constant
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
enum { LARGE = 0x80000000u, WRAPS = LARGE << 1, SMALL = 1 };
int unused(void) { return SMALL - 2 > 0; }
int main(void) {
  int x = SMALL;
  check(x == 1 && LARGE > 0 && (long)WRAPS == 0);
}
