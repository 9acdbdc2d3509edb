// expect: UNKNOWN
// run: --preset bmc
// output: selects or inspects the time zone
#include <assert.h>
#include <stdlib.h>
#include <time.h>
int main(void) {
  time_t epoch = 0;
  if (setenv("TZ", "UTC0", 1)) return 1;
  assert(localtime(&epoch)->tm_hour == 0);
}
