// expect: FALSE
// output: read-only
int input(void);
int main(void) {
  char a[2], *p = input() ? a : "x";
  *p = 0;
}
