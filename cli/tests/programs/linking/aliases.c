// expect: TRUE
// run: --64
// run: --32
#include <assert.h>
static int faults;
int count;
void fallback(void) { faults++; }
void tick(void) __attribute__((weak, alias("fallback")));
void reset(void) __attribute__((weak, alias("fallback")));
void tock(void) __attribute__((alias("tick")));
extern int total __attribute__((alias("count")));
void (*const vectors[])(void) = {tick, reset};
void elsewhere(void);
int main(void) {
  vectors[0]();
  vectors[1]();
  tock();
  elsewhere();
  assert(faults == 3 && total == 7 && tick == fallback);
}
