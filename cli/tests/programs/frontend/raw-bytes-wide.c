// expect: UNKNOWN
// run: --64
// output: string literal with unknown characters
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int main(void) {
  check(L"°"[0] == 0xb0);
}
