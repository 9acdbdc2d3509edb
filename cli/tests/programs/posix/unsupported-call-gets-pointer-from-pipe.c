// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
#include <assert.h>
#include <sys/ioctl.h>
#include <unistd.h>
int main(void) {
  int waiting = 0, *sent = &waiting, *received, ends[2];
  if (pipe(ends) || write(ends[1], &sent, sizeof sent) != sizeof sent) return 1;
  if (read(ends[0], &received, sizeof received) != sizeof received) return 1;
  ioctl(ends[0], 0x1234, received);
  assert(waiting == 0);
}
