// expect: UNKNOWN
// run: --preset bmc
// output: given to 'select' are open
#include <assert.h>
#include <sys/select.h>
#include <unistd.h>
int main(void) {
  fd_set set = {0};
  FD_SET(0, &set);
  close(0);
  assert(select(1, &set, 0, 0, 0) < 0);
}
