// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
// A line may begin with the bytes 0 and 1.
#include <stdio.h>
extern void reach_error(void);
int main(void) {
  char b[4] = {1, 1, 1, 1};
  if (fgets(b, 4, stdin) && b[0] == 0 && b[1] == 1) reach_error();
}
