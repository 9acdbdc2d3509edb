// expect: UNKNOWN
// run: --64
// output: the compiler option 'short-enums'
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
#pragma GCC optimize("short-enums")
enum e { A };
int main(void) {
  check(sizeof(enum e) == 1);
}
