// expect: UNKNOWN
// run: --preset bmc -D_POSIX_C_SOURCE=200809L
// output: leap seconds
// It fails if the process starts with TZ=right/UTC.
#include <assert.h>
#include <time.h>
int main(void) {
  time_t when = 1500000000;
  struct tm date;
  if (gmtime_r(&when, &date)) assert(date.tm_sec == 0);
}
