// expect: UNKNOWN
// run: --64
// output: which a library may define
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int puts(const char *) __attribute__((weak));
int main(void) {
  check(!puts);
}
