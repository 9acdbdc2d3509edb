// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
int main(void) {
  char text[32];
  long waiting = 1;
  sprintf(text, "%lu", (unsigned long)&waiting);
  unsigned long address = strtoul(text, NULL, 10);
  waiting = 0;
  ioctl(0, 0x1234, address);
  assert(waiting == 0);
}
