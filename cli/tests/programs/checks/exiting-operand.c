// expect: UNKNOWN
// run: --steplimit 500M
// output: `10 / d`
// no-output: evaluated before those
// gcc divides before `f` can end the process.
#include <stdlib.h>
int input(void);
int f(int d) {
  if (!d)
    exit(1);
  return 0;
}
void g(int a, int b) {}
int main(void) {
  int d = input() != 1;
  g(f(d), 10 / d);
  return 0;
}
