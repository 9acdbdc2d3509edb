// expect: TRUE
// POSIX: open returns a descriptor that is not open; the compiled program passes.
#include <assert.h>
#include <fcntl.h>
int main(void) {
  int first = open("/dev/null", O_RDONLY), second = open("/dev/null", O_RDONLY);
  assert(first < 0 || first != second);
}
