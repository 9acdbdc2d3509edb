// expect: FALSE
// run: --confirm --function start -DNDEBUG -std=gnu99 --stop-on-fail
// output: Confirmed:
#include <cpa.h>
int absent(void);
int unreached(void) { return absent(); }
static void start(void) {
  int number;
  cpa_make_symbolic(&number, sizeof number);
  char *string = cpa_nondet_string(3);
  cpa_assert(number != 1000 || string[0] != 'o' || string[1] != 'k');
}
