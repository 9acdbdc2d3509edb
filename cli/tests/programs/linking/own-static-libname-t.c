// expect: TRUE
// run: --32
int abs(int);
extern void reach_error(void);
int other(void);
int main(void) {
  if (!(abs(-3) == 3 && other() == 9)) reach_error();
}
