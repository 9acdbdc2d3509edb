// expect: TRUE
// run: --64 --preset absint
// run: --64 --preset absint -O2 -D_FORTIFY_SOURCE=2
#include <unistd.h>
int main(void) {
  char target[64];
  ssize_t length = readlinkat(3, "link", target, sizeof target - 1);
  if (length < 0) return 1;
  target[length] = 0;
  return 0;
}
