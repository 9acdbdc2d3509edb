// expect: TRUE
// run: --64
// output: Assumed: an enumeration constant
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
enum { LARGE = 1LL << 40, SMALL = 1 };
char a[sizeof SMALL];
int main(void) {
  check(sizeof a == 4);
}
