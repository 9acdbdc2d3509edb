// expect: FALSE
// run: --32
extern void reach_error(void);
static int v = 4;
extern int v;
int other(void);
int main(void) {
  if (v == 4 && other() == 5) reach_error();
}
