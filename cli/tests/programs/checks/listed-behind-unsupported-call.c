// expect: UNKNOWN
// run: --verbose
// output: unknown [assertion]
// no-output: unreachable [
#define _XOPEN_SOURCE 700
#include <assert.h>
#include <time.h>
int months[6];
int main(void) {
  char date[] = "1970";
  int year = getdate(date)->tm_year;
  assert(year == 0);
  months[year] = 1;
}
