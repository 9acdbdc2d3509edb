// expect: TRUE
// run: --64 --checks assertions --preset value --steplimit 500M --stats
// run: --64 --checks assertions --preset value-blocks --steplimit 500M --stats
// run: --64 --checks assertions --preset kinduction --steplimit 1G --stats
// output: Number of states at the ends of blocks
// A controller with 192 rules and few states at the loop head. The phase only takes multiples of 3.
#include <assert.h>
int nondet_int(void);
static int mode, gear, load, phase;
#define RULE(n) \
  if (event == (n) % 6 + 1 && mode == (n) / 6 % 4 && (gear == (n) / 24 % 4 || gear == 7) && load == (n) / 96 % 2) { \
    mode = ((n) * 7 / 5) % 4; gear = ((n) * 11 / 7) % 4; load = ((n) * 13 / 3) % 2; \
    phase = (phase * 7 + (n) % 5 * 3) % 120; \
    return; \
  }
#define R4(n) RULE(n) RULE(n + 1) RULE(n + 2) RULE(n + 3)
#define R16(n) R4(n) R4(n + 4) R4(n + 8) R4(n + 12)
#define R96(n) R16(n) R16(n + 16) R16(n + 32) R16(n + 48) R16(n + 64) R16(n + 80)
static void react(int event) { R96(0) R96(96) }

int main(void) {
  for (;;) {
    int event = nondet_int();
    if (event < 1 || event > 6) return 0;
    react(event);
    assert(phase != 61);
  }
}
