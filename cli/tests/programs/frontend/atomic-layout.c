// expect: FALSE
// run: --32
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct meter { char unit; _Atomic long long ticks; };
int main(void) {
  check(sizeof(struct meter) == 12); /* 16: the atomic member is aligned to 8 */
  return 0;
}
