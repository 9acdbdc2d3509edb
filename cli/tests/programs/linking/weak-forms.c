// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
__attribute__((weak)) int a = 1, b = 1;
int strong = 1, c __attribute__((weak)) = 1;
#pragma weak _d
int _d = 1;
int both __attribute__((weak)) = 1, zeroed __attribute__((weak)) = 1, table[1] __attribute__((weak)) = {1}, after = 9;
int one(void) { return 1; }
__attribute__((weak)) int (*pointer)(void) = one;
typedef int handler(void);
handler hook __attribute__((weak, alias("one"))), last;
int main(void) {
  check(a == 2 && b == 2 && c == 2 && _d == 2);
  check(strong == 1 && both == 1 && zeroed == 0);
  check(pointer() == 2);
  check(hook() == 2);
  check(table[0] == 2 && after == 9);
  check(last() == 7);
}
