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

// The first word says whether the thread is detached, and the second is the size of its stack.
int pthread_attr_init(long *attributes) {
  attributes[0] = 0;
  attributes[1] = 8 << 20;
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

// The models know the owners and the waiters of one process only.
int pthread_mutexattr_setpshared(int *attributes, int is_shared) {
  if (is_shared == 1) __unsupported("a mutex that processes share");
  return is_shared ? 22 : 0;
}

int pthread_condattr_setpshared(int *attributes, int is_shared) {
  if (is_shared == 1) __unsupported("a condition variable that processes share");
  return is_shared ? 22 : 0;
}

int pthread_rwlockattr_init(int *attributes) { return pthread_condattr_init(attributes); }

int pthread_rwlockattr_destroy(int *attributes) { return 0; }

// A run ends at `pthread_cancel`, so no request is ever pending.
void pthread_testcancel(void) { return; }

// The error is ERANGE.
int pthread_setname_np(unsigned long thread, const char *name) {
  unsigned long length = 0;
  while (name[length]) length++;
  return length > 15 ? 34 : 0;
}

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
