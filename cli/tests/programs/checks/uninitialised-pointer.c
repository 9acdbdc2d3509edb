// expect: FALSE
// output: invalid pointer
int input(void);
int main(void) {
  int x, *p;
  if (input()) p = &x;
  *p = 1;
}
