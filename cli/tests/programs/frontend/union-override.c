// expect: UNKNOWN
// run: --64
// output: several members of a union
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
union { char c; int i; } u = {.i = 0x1234, .c = 1};
int main(void) {
  check(u.i == 1);
}
