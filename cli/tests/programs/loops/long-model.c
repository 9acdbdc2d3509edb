// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
extern void reach_error(void);
int main(void) {
  unsigned long s = 0;
  for (int i = 0; i < 20; i++) s += 1000000000;
  if (s / 65536 > 65535) reach_error();
}
