// expect: UNKNOWN
// run: --64 --checks assertions --preset value-bam --option analysis.ignoreMemory=true
// output: without the contents of memory
// The store may set `wants_lock`.
#include <stdint.h>
void reach_error(void);
long __VERIFIER_nondet_long(void);
int counters[4], others[4], is_locked, wants_lock;
int *pointer = &wants_lock;
uintptr_t distance;
static void lock(void) { if (is_locked) reach_error(); is_locked = 1; }
static void unlock(void) { is_locked = 0; }
int main(void) {
  distance = (uintptr_t)others - (uintptr_t)counters;
  while (__VERIFIER_nondet_long()) {
    *(int *)((uintptr_t)counters + distance) = 1;
    if (*pointer) lock();
  }
}
