// expect: UNKNOWN
// output: _Generic
// run: --64 --preset value-la
extern void reach_error(void);
int main(void) {
  int x = 0, y = 0, *p = &y;
  p = _Generic(main, int (*)(): &x, default: &y);
  for (int i = 0; i < 20; i++) ++*p;
  if (x == 20) reach_error();
}
