// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
#include <limits.h>
extern void reach_error(void);
int main(void) {
  int i = 0, first = __LINE__;
  while (i < 20) i++;
  if (__LINE__ - first == 2) reach_error();
}
