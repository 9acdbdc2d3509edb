// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <stdlib.h>
extern void reach_error(void);
static void on(void) { reach_error(); }
int main(void) {
  void (*leave)(int) = exit;
  atexit(on);
  leave(0);
}
