/* SPDX-License-Identifier: Apache-2.0 */
/* Forces the schedule of the counterexample. One thread at a time holds a baton, and passes it on at a gate:
   at its start, before and after the calls below, and at the atomic operations and racing accesses that
   --confirm marks.
   The baton orders nothing for ThreadSanitizer. After the
   last turn all threads run freely. */
int usleep(unsigned);
#ifndef __CPA_SCHEDULE
#define __CPA_SCHEDULE TURNS_AT_CALLS
#endif
static const int __cpa_turns[] = {__CPA_SCHEDULE};
enum { __CPA_TURNS = sizeof __cpa_turns / sizeof __cpa_turns[0] };
static int __cpa_turn, __cpa_threads = 1;
static __thread int __cpa_thread, __cpa_own_turn;
static struct __cpa_start { void *(*function)(void *); void *argument; int thread; } __cpa_starts[THREADS];

/* Ends a turn, unless another thread has done so. */
static void __cpa_end_turn(int turn) {
  __atomic_compare_exchange_n(&__cpa_turn, &turn, turn + 1, 0, __ATOMIC_RELAXED, __ATOMIC_RELAXED);
}

/* Waits for the next turn of the thread. A turn is cut short after 0.1 s, since it may spin on an atomic object. */
void __cpa_gate(void) {
  __cpa_end_turn(__cpa_own_turn);
  for (int seen = -1, waited = 0;; waited++) {
    int turn = __atomic_load_n(&__cpa_turn, __ATOMIC_RELAXED);
    if (turn >= __CPA_TURNS || (__cpa_turns[turn] == __cpa_thread && turn != __cpa_own_turn)) {
      __cpa_own_turn = turn;
      return;
    }
    if (turn != seen) seen = turn, waited = 0;
    if (waited == 1000) __cpa_end_turn(turn);
    usleep(100);
  }
}

void __cpa_after_atomic(int *guard) { __cpa_gate(); }

static int __cpa_has_turns_left(void) {
  for (int turn = __cpa_own_turn + 1; turn < __CPA_TURNS; turn++)
    if (__cpa_turns[turn] == __cpa_thread) return 1;
  return 0;
}

static void *__cpa_run(void *start) {
  struct __cpa_start *own = start;
  __cpa_thread = own->thread;
  __cpa_own_turn = -1;
  __cpa_gate();
  void *result = own->function(own->argument);
  __cpa_end_turn(__cpa_own_turn);
  return result;
}

int __real_pthread_create(void *, void *, void *(*)(void *), void *);
int __wrap_pthread_create(void *id, void *attributes, void *(*function)(void *), void *argument) {
  __cpa_gate();
  int thread = __atomic_fetch_add(&__cpa_threads, 1, __ATOMIC_RELAXED);
  if (thread >= THREADS) return __real_pthread_create(id, attributes, function, argument);
  __cpa_starts[thread] = (struct __cpa_start){function, argument, thread};
  int result = __real_pthread_create(id, attributes, __cpa_run, &__cpa_starts[thread]);
  __cpa_gate();
  return result;
}

/* A wait that ends in the schedule is a spurious wake-up at that moment. */
int __real_pthread_cond_wait(void *, void *), __real_pthread_mutex_lock(void *, void *), __real_pthread_mutex_unlock(void *, void *);
int __wrap_pthread_cond_wait(void *condition, void *mutex) {
  __cpa_gate();
  if (!__cpa_has_turns_left()) {
    __cpa_end_turn(__cpa_own_turn);
    return __real_pthread_cond_wait(condition, mutex);
  }
  __real_pthread_mutex_unlock(mutex, 0);
  __cpa_gate();
  int result = __real_pthread_mutex_lock(mutex, 0);
  __cpa_gate();
  return result;
}

#define __CPA_GATED(name) \
  int __real_##name(void *, void *); \
  int __wrap_##name(void *first, void *second) { \
    __cpa_gate(); \
    int result = __real_##name(first, second); \
    __cpa_gate(); \
    return result; \
  }
