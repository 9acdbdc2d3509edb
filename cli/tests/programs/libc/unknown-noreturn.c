// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: whether 'die' runs
#include <stdlib.h>
void reach_error(void);
_Noreturn void die(void);
static void handler(void) { reach_error(); }
int main(void) {
  atexit(handler);
  die();
}
