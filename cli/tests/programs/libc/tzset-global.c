// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <time.h>
extern void reach_error(void);
int main(void) {
  daylight = 77; tzset();
  if (daylight != 77) reach_error();
}
