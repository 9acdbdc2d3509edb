// expect: UNKNOWN
// output: extended floating-point
// run: --64 --preset value-la
extern void reach_error(void);
int main(void) {
  _Float128 a = 0, b = 2;
  for (int i = 0; i < 20; i++) a = b;
  if (a > 1) reach_error();
}
