// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: with time left
#include <assert.h>
#include <sys/select.h>

int main(void) {
  struct timeval left = {.tv_sec = 1};
  if (select(0, 0, 0, 0, &left) == 0) assert(left.tv_sec == 0);
}
