// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: result of 'getpagesize'
#include <unistd.h>
void reach_error(void);
int main(void) {
  if (getpagesize() != 4096) reach_error();
}
