// SPDX-License-Identifier: Apache-2.0
// What the concrete world adds to the models in threads.c and locks.c, or has in their place. Its clock is
// simulated, a tick of `__thread_block` is a nanosecond, and only the schedule is a choice.

int __choose_spurious_wake_up(void) { return 0; }

int __choose_woken_thread(void) { return 0; }

// A run simulates pipes and the like, so it has nothing to approximate.
void __over_approximate(const char *what) { return; }

// glibc runs the function again if it has been left by a jump or an exit, so a long wait is no deadlock.
int pthread_once(int *state, void (*function)(void)) {
  for (int waits = 0; *state == 2; waits++) {
    if (waits == 1000) __unsupported("a one-time call whose function does not return");
    __thread_block(state, 10000000);
  }
  __thread_acquire(state);
  if (*state == 1) return 0;
  *state = 2;
  function();
  __thread_release(state);
  *state = 1;
  __thread_wake(state, -1);
  return 0;
}

// A pass marks the calls of these two.
void __VERIFIER_atomic_begin(void) { return; }

void __VERIFIER_atomic_end(void) { return; }

// The nanoseconds until a valid deadline, but at most those of about a year. All clocks show the same time.
long __time_left(const long *deadline) {
  long now[2];
  __read_clock(0, now);
  if (deadline[0] < now[0]) return 0;
  if (deadline[0] - now[0] > 1L << 25) return 1000000000L << 25;
  return (deadline[0] - now[0]) * 1000000000 + deadline[1] - now[1];
}

int pthread_cond_timedwait(int *condition, int *mutex, const long *deadline) {
  if (__is_invalid_deadline(deadline)) return 22;
  long limit[2] = {deadline[0], deadline[1]};
  __begin_use(condition);
  int error = __leave_mutex(mutex);
  if (error) return error;
  long left = __time_left(limit);
  int is_woken = left > 0 && __thread_block(condition, left);
  if (!is_woken && left == 1000000000L << 25) __unsupported("a wait of more than a year");
  error = pthread_mutex_lock(mutex);
  return error ? error : is_woken ? 0 : 110;
}

// The variant of the primitive that says whether the thread was woken. A wait that times out must not use up a signal.
int __thread_block(const void *queue, long long ticks) { return 0; }

// Waits for at most 10 ms before the next attempt to take a lock. Returns the error if there is to be none.
int __wait_for_attempt(const long *deadline) {
  if (__is_invalid_deadline(deadline)) return 22;
  long left = __time_left(deadline);
  if (left <= 0) return 110;
  __thread_block(0, left < 10000000 ? left : 10000000);
  return 0;
}

int pthread_mutex_timedlock(int *mutex, const long *deadline) {
  int error;
  while ((error = pthread_mutex_trylock(mutex)) == 16) {
    if (*__mutex_type(mutex) == 2 && mutex[1] == *__thread_number()) return 35;
    if ((error = __wait_for_attempt(deadline))) break;
  }
  return error;
}

int __take_rwlock_in_time(unsigned *lock, const long *deadline, int is_shared) {
  int error = __is_invalid_deadline(deadline) ? 22 : lock[1] == *__thread_number() ? 35 : 0;
  while (!error && (is_shared ? pthread_rwlock_tryrdlock(lock) : pthread_rwlock_trywrlock(lock)))
    error = __wait_for_attempt(deadline);
  return error;
}

int pthread_rwlock_timedrdlock(unsigned *lock, const long *deadline) { return __take_rwlock_in_time(lock, deadline, 1); }

int pthread_rwlock_timedwrlock(unsigned *lock, const long *deadline) { return __take_rwlock_in_time(lock, deadline, 0); }

int sem_timedwait(unsigned *semaphore, const long *deadline) {
  int error = __is_invalid_deadline(deadline) ? 22 : 0;
  while (!error && semaphore[0] == 0) error = __wait_for_attempt(deadline);
  if (error == 110 && __is_timeout_uncertain()) __unsupported("a timed wait for a semaphore that a handler or another process may post");
  return error ? __fail_with(error) : __take_semaphore(semaphore);
}

// Both clocks that glibc accepts show the same time.
int pthread_cond_clockwait(int *condition, int *mutex, int clock, const long *deadline) {
  return clock & ~1 ? 22 : pthread_cond_timedwait(condition, mutex, deadline);
}

int pthread_mutex_clocklock(int *mutex, int clock, const long *deadline) { return clock & ~1 ? 22 : pthread_mutex_timedlock(mutex, deadline); }

int pthread_rwlock_clockrdlock(unsigned *lock, int clock, const long *deadline) { return clock & ~1 ? 22 : __take_rwlock_in_time(lock, deadline, 1); }

int pthread_rwlock_clockwrlock(unsigned *lock, int clock, const long *deadline) { return clock & ~1 ? 22 : __take_rwlock_in_time(lock, deadline, 0); }

int sem_clockwait(unsigned *semaphore, int clock, const long *deadline) { return clock & ~1 ? __fail_with(22) : sem_timedwait(semaphore, deadline); }

// The words say whether the thread is detached, the sizes of its stack and of the guard, whether it has a scheduling
// of its own, the policy and the priority of that, and where the program wants the stack.
int pthread_attr_init(long *attributes) {
  for (int word = 0; word < 7; word++) attributes[word] = 0;
  attributes[1] = 8 << 20;
  attributes[2] = 4096;
  return 0;
}

int pthread_create(unsigned long *thread, const int *attributes, void *(*start)(void *), void *argument) {
  IF_USED(pthread_attr_setinheritsched) int error = attributes && attributes[6] ? __scheduling_error(attributes[8], attributes[10]) : 0;
  IF_USED(pthread_attr_setinheritsched) if (error) return error;
  unsigned long number = __thread_next_number(), identifier = __thread_identifier(number);
  IF_USED(pthread_attr_setdetachstate) int is_detached = attributes && *attributes;
  __set_thread(thread, identifier);
  __thread_spawn(start, 0, argument, number);
  IF_USED(pthread_attr_setdetachstate) if (is_detached) __thread_detach(identifier);
  return 0;
}

int __report(int *result, int value) {
  *result = value;
  return 0;
}

int pthread_attr_setguardsize(long *attributes, unsigned long size) {
  attributes[2] = size;
  return 0;
}

int pthread_attr_getguardsize(const long *attributes, unsigned long *size) {
  *size = attributes[2];
  return 0;
}

int pthread_attr_setinheritsched(long *attributes, int is_explicit) {
  if (is_explicit & ~1) return 22;
  attributes[3] = is_explicit;
  return 0;
}

int pthread_attr_getinheritsched(const long *attributes, int *is_explicit) { return __report(is_explicit, attributes[3]); }

int pthread_attr_setschedpolicy(long *attributes, unsigned policy) {
  if (policy > 2) return 22;
  attributes[4] = policy;
  return 0;
}

int pthread_attr_getschedpolicy(const long *attributes, int *policy) { return __report(policy, attributes[4]); }

int pthread_attr_setschedparam(long *attributes, const int *priority) {
  if (attributes[4] ? *priority < 1 || *priority > 99 : *priority != 0) return 22;
  attributes[5] = *priority;
  return 0;
}

int pthread_attr_getschedparam(const long *attributes, int *priority) { return __report(priority, attributes[5]); }

int pthread_attr_getscope(const long *attributes, int *scope) { return __report(scope, 0); }

// The locals of the thread are objects of their own, so it leaves that memory alone.
int pthread_attr_setstack(long *attributes, void *start, unsigned long size) {
  int error = pthread_attr_setstacksize(attributes, size);
  if (!error) ((void **)attributes)[6] = start;
  return error;
}

int pthread_attr_getstack(const long *attributes, void **start, unsigned long *size) {
  if (!(*start = ((void **)attributes)[6])) __unsupported("the place of a stack that the program has not chosen");
  return pthread_attr_getstacksize(attributes, size);
}

int pthread_attr_setaffinity_np(long *attributes, unsigned long size, const char *set) {
  if (size && set && !(*set & 1)) __unsupported("a thread on a processor other than the first");
  return 0;
}

int pthread_attr_setstacksize(long *attributes, unsigned long size) {
  if (size < 0x4000) return 22;
  if (size > 1 << 30) __unsupported("a thread with a stack of more than 1 GiB");
  attributes[1] = size;
  return 0;
}

int pthread_attr_getstacksize(const long *attributes, unsigned long *size) {
  *size = attributes[1];
  return 0;
}

int pthread_attr_getdetachstate(const int *attributes, int *state) {
  *state = *attributes;
  return 0;
}

int pthread_mutexattr_gettype(const int *attributes, int *type) {
  *type = *attributes & 3;
  return 0;
}

// Above the type come 2 bits for the protocol, one for robustness, one for sharing, and the ceiling.
int __set_field(int *attributes, int shift, int mask, int value) {
  *attributes = (*attributes & ~(mask << shift)) | value << shift;
  return 0;
}

int pthread_mutexattr_setprotocol(int *attributes, unsigned protocol) { return protocol > 2 ? 22 : __set_field(attributes, 2, 3, protocol); }

int pthread_mutexattr_getprotocol(const int *attributes, int *protocol) { return __report(protocol, *attributes >> 2 & 3); }

int pthread_mutexattr_setrobust(int *attributes, int is_robust) { return is_robust & ~1 ? 22 : __set_field(attributes, 4, 1, is_robust); }

int pthread_mutexattr_getrobust(const int *attributes, int *is_robust) { return __report(is_robust, *attributes >> 4 & 1); }

int pthread_mutexattr_setprioceiling(int *attributes, int ceiling) { return ceiling < 1 || ceiling > 99 ? 22 : __set_field(attributes, 6, 127, ceiling); }

int pthread_mutexattr_getprioceiling(const int *attributes, int *ceiling) { return __report(ceiling, *attributes >> 6 ? *attributes >> 6 : 1); }

// The models know the owners and the waiters of one process only.
int __set_sharing(int *attributes, int is_shared) {
  IF_USED(fork vfork) if (is_shared == 1) __unsupported("a lock, a condition variable or a barrier that processes share");
  return is_shared & ~1 ? 22 : __set_field(attributes, 5, 1, is_shared);
}

int pthread_mutexattr_setpshared(int *attributes, int is_shared) { return __set_sharing(attributes, is_shared); }

int pthread_mutexattr_getpshared(const int *attributes, int *is_shared) { return __report(is_shared, *attributes >> 5 & 1); }

// No thread has a priority that another could inherit.
int pthread_mutex_init(int *mutex, const int *attributes) {
  int settings = attributes ? *attributes : 0;
  IF_USED(pthread_mutexattr_setprotocol) if (settings & 8) __unsupported("a mutex with a ceiling of priority");
  IF_USED(pthread_create thrd_create fork) if (settings & 16) __unsupported("a robust mutex whose owner may end");
  mutex[0] = 0;
  mutex[1] = 0;
  *__mutex_type(mutex) = settings & 3;
  return 0;
}

int pthread_condattr_setclock(int *attributes, int clock) { return clock & ~1 ? 22 : __set_field(attributes, 0, 1, clock); }

int pthread_condattr_getclock(const int *attributes, int *clock) { return __report(clock, *attributes & 1); }

int pthread_condattr_setpshared(int *attributes, int is_shared) { return __set_sharing(attributes, is_shared); }

int pthread_condattr_getpshared(const int *attributes, int *is_shared) { return pthread_mutexattr_getpshared(attributes, is_shared); }

int pthread_barrierattr_init(int *attributes) { return pthread_condattr_init(attributes); }

int pthread_barrierattr_destroy(int *attributes) { return 0; }

int pthread_barrierattr_setpshared(int *attributes, int is_shared) { return __set_sharing(attributes, is_shared); }

int pthread_barrierattr_getpshared(const int *attributes, int *is_shared) { return pthread_mutexattr_getpshared(attributes, is_shared); }

int pthread_rwlockattr_setpshared(int *attributes, int is_shared) { return __set_sharing(attributes, is_shared); }

int pthread_rwlockattr_getpshared(const int *attributes, int *is_shared) { return pthread_mutexattr_getpshared(attributes, is_shared); }

int pthread_rwlockattr_init(int *attributes) { return pthread_condattr_init(attributes); }

int pthread_rwlockattr_destroy(int *attributes) { return 0; }

// A run ends at `pthread_cancel`, so no request is ever pending.
void pthread_testcancel(void) { return; }

int __exchange_setting(int *setting, unsigned value, int *old) {
  if (value > 1) return 22;
  if (old) *old = *setting;
  *setting = value;
  return 0;
}

int pthread_setcancelstate(int value, int *old) {
  static _Thread_local int state;
  return __exchange_setting(&state, value, old);
}

int pthread_setcanceltype(int value, int *old) {
  static _Thread_local int type;
  return __exchange_setting(&type, value, old);
}
