// expect: TRUE
// run: --64 --checks assertions --preset value
// The recursion needs the attempt with BAM, and the two tests need `cpa.value.trackNonZero` of the same preset.
#include <stdint.h>
void reach_error(void);
int __VERIFIER_nondet_int(void);
int counters[4], others[4], is_locked;
uintptr_t distance;
static void lock(void) { if (is_locked) reach_error(); is_locked = 1; }
static void unlock(void) { is_locked = 0; }
static void visit(void) {
  if (__VERIFIER_nondet_int()) visit();
  int is_shared = __VERIFIER_nondet_int();
  if (is_shared != 0) lock();
  *(int *)((uintptr_t)counters + distance) = 1;
  if (is_shared != 0) unlock();
}
int main(void) {
  distance = (uintptr_t)others - (uintptr_t)counters;
  visit();
}
