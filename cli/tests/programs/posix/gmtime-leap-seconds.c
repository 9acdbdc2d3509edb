// expect: UNKNOWN
// run: --preset bmc
// output: leap seconds
#include <assert.h>
#include <stdlib.h>
#include <time.h>
int main(void) {
  if (setenv("TZ", "right/UTC", 1)) return 0;
  time_t when = 1500000000;
  struct tm date;
  if (gmtime_r(&when, &date)) assert(date.tm_sec == 0);
}
