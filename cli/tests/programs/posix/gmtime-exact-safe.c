// expect: TRUE
// run: -D_POSIX_C_SOURCE=200809L
// Noon, so that leap seconds cannot change the date.
#include <assert.h>
#include <time.h>
int main(void) {
  time_t stamp = 951782400 + 12 * 3600;
  struct tm *date = gmtime(&stamp);
  assert(date->tm_year == 100 && date->tm_mon == 1 && date->tm_mday == 29 && date->tm_wday == 2);
}
