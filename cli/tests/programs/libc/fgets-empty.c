// expect: TRUE
// run: --64
// no-output: Assumed:
#include <stdio.h>
extern void reach_error(void);
int main(void) {
  char b[4] = {1, 1, 1, 1};
  if (fgets(b, 4, stdin) && b[0] == 0 && b[1] == 1 && b[2] == 1 && b[3] == 1) reach_error();
}
