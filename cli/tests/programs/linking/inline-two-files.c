// expect: FALSE
// run: --32
// no-output: Assumed: calls
extern void reach_error(void);
inline int sq(int x) { return x * x; }
int main(void) {
  if (sq(3) == 9) reach_error();
}
