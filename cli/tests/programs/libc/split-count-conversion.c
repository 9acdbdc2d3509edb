// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: the count that '%n' stores
#include <stdio.h>
void reach_error(void);
int main(void) {
  int n = 0;
  printf("ab%" "n", &n);
  if (n) reach_error();
}
