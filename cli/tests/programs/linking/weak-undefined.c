// expect: TRUE
// run: --64
// output: weak symbol 'hook'
// output: weak symbol 'option'
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
extern int option __attribute__((weak));
void hook(void) __attribute__((weak));
int main(void) {
  check(!&option && !hook);
}
