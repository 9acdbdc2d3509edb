// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
// No assignment follows the printing, so the points-to analysis alone would know the value.
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
int main(void) {
  char text[32];
  long address = 0;
  sprintf(text, "%lu", (unsigned long)&address);
  prctl(PR_GET_TID_ADDRESS, strtoul(text, NULL, 10));
  assert(address == 0);
}
