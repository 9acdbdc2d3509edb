// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
void reach_error(void);
int main(void) {
  puts("clobbers errno");
  errno = 0;
  if (strtol("5", 0, 10) == 5 && errno == 0) reach_error();
}
