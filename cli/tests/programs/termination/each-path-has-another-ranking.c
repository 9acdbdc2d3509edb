// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop or recursion is not shown to end
// no-output: ends, as
int input(void);
int main(void) {
  int x = 5, y = 5;
  while (x > 0 && y > 0) {
    if (input()) x--, y++;
    else y--, x++;
  }
}
