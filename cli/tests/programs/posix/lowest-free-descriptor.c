// expect: UNKNOWN
// output: the lowest one that is free
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  close(0);
  assert(open("/dev/null", O_RDONLY) <= 0);
}
