// expect: FALSE
// run: --preset bmc-la --option loopabs.strategies=c
extern void reach_error(void);
int main(void) {
  int i = 0;
  while (i < 5 || i < 2) i++;
  if (i == 5) reach_error();
}
