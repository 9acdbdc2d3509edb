// expect: TRUE
// run: --64 --checks assertions --preset predicate --option analysis.ignoreMemoryWithBam=false
// The store is not supported and is reachable, so only the analysis without memory gives a proof.
#include <stdint.h>
void reach_error(void);
long __VERIFIER_nondet_long(void);
int counters[4], others[4], is_locked;
uintptr_t distance;
static void lock(void) { if (is_locked) reach_error(); is_locked = 1; }
static void unlock(void) { is_locked = 0; }
int main(void) {
  distance = (uintptr_t)others - (uintptr_t)counters;
  while (__VERIFIER_nondet_long()) {
    lock();
    *(int *)((uintptr_t)counters + distance) = 1;
    unlock();
  }
}
