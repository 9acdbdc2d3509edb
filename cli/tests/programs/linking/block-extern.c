// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
static int own = 1;
int main(void) {
  int shared = 5;
  { extern int own, shared; check(own == 1 && shared == 3); }
  check(shared == 5);
}
