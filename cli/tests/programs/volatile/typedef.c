// expect: TRUE
// run: --64
// output: Assumed: volatile
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
typedef __volatile__ unsigned reg;
reg bank[2][2];
int main(void) {
  check(1 + bank[1][0] == 1);
}
