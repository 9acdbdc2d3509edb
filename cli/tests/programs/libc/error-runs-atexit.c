// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <stdlib.h>
#include <error.h>
extern void reach_error(void);
static void on(void) { reach_error(); }
int main(void) {
  atexit(on);
  error(1, 0, "stop");
  abort();
}
