// expect: TRUE
// run: --64
// no-output: Assumed:
#include <assert.h>
#include <time.h>
int main(void) {
  time_t now;
  int calls = 1;
  time(&now);
  assert(calls == 1);
  return 0;
}
