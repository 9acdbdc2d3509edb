// expect: TRUE
// run: --32 --preset value --checks assertions --steplimit=2G
// The loop runs twice, but with its counter untracked a depth-first search would follow it for ever.
#include <assert.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  int tries = 0, waited = 0, delay = 0;
  while (tries++ < 2) {
    assert(waited == 3 * delay);
    if (__VERIFIER_nondet_int()) break;
    delay++;
    waited += 3;
  }
  assert(waited <= 6);
  return 0;
}
