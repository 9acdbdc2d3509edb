// expect: UNKNOWN
// run: --64 --preset absint
// output: [out-of-bounds-write] `target[length]`
#include <unistd.h>
int main(void) {
  char target[64];
  ssize_t length = readlinkat(3, "link", target, sizeof target);
  if (length < 0) return 1;
  target[length] = 0;
  return 0;
}
