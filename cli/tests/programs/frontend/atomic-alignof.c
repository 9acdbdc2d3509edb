// expect: TRUE
// run: --32
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
int main(void) {
  check(_Alignof(_Atomic unsigned long long) > _Alignof(int));
  return 0;
}
