// expect: UNKNOWN
// run: --64
// output: an alias of 'a'
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
static int a __asm__("q") = 1;
extern int q;
int main(void) {
  check(q == 1);
}
