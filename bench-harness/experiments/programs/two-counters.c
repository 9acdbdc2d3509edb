// Two counters that stay equal (after figure 2 of Beyer, Dangl and Wendler, 2018).
extern void __assert_fail(const char *, const char *, unsigned, const char *);
void reach_error(void) { __assert_fail("0", "", 0, "reach_error"); }

int main(void) {
  int x = 0;
  int y = 0;
  while (x < 2) {
    x++;
    y++;
    if (x != y) {
      reach_error();
    }
  }
  return 0;
}
