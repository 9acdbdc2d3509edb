// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
extern void reach_error(void);
int seen;
void note(void);
int main(void) {
  for (int i = 0; i < 20; i++) note();
  if (seen == 20) reach_error();
}
