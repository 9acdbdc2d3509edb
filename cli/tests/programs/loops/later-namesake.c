// expect: FALSE
// run: --64 --preset bmc-la
extern void reach_error(void);
int main(void) {
  int *p = 0, i = 0;
again:
  if (p) {
    while (i < 5) { int t = 1; *p += t; i++; }
    if (*p == 5) reach_error();
    return 0;
  }
  int t = 0;
  p = &t;
  goto again;
}
