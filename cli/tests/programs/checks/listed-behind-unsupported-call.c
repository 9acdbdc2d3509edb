// expect: UNKNOWN
// run: --verbose
// output: unknown [assertion]
// no-output: unreachable [
#include <assert.h>
#include <time.h>
int months[6];
int main(void) {
  time_t zero = 0;
  int year = localtime(&zero)->tm_year;
  assert(year == 0);
  months[year] = 1;
}
