// expect: FALSE
// run: --64 --checks assertions --preset value
// run: --64 --checks assertions --preset predicate
// The attempts without memory give no proof, and the analysis of the program itself finds the second `lock`.
#include <stdint.h>
void reach_error(void);
long __VERIFIER_nondet_long(void);
int counters[4], others[4], is_locked;
uintptr_t distance;
static void lock(void) { if (is_locked) reach_error(); is_locked = 1; }
static void unlock(void) { is_locked = 0; }
static void visit(void) {
  *(int *)((uintptr_t)counters + distance) = 1;
  unlock();
}
int main(void) {
  distance = (uintptr_t)others - (uintptr_t)counters;
  lock();
  if (__VERIFIER_nondet_long()) lock();
  while (__VERIFIER_nondet_long()) visit();
}
