// SPDX-License-Identifier: Apache-2.0
// Models of <pthread.h>, <semaphore.h> and <threads.h> for a program that starts threads. They replace those of
// the same names in locks.c. No other thread runs between two primitives that wait or yield.
// The errors are those of locks.c, and ETIMEDOUT (110).

// The primitives of `cfa::threads`. Their bodies say what they do as long as there is one thread.
unsigned long __thread_next_number(void) { return __unmodelled_ulong(); }

void __thread_spawn(void *(*start)(void *), int (*c11_start)(void *), void *argument, unsigned long number) {
  if (__unmodelled_bool()) __thread_body(start, c11_start, argument, number);
}

// Its argument passes through a static object, since the thread may outlive the frame of its creator.
void __thread_body(void *(*start)(void *), int (*c11_start)(void *), void *argument, unsigned long number) {
  static _Thread_local void *kept;
  kept = argument;
  *__thread_number() = number;
  IF_USED(UNMODELLED_SYNCHRONISATION) __over_approximate("how threads wait for each other through pipes, sockets, signals or other kinds of lock");
  IF_USED(__thread_start) __thread_end(start(kept));
  IF_USED(thrd_create) if (c11_start) thrd_exit(c11_start(kept));
  IF_USED(pthread_create) pthread_exit(start(kept));
}

void __thread_end(void *result) {
  *__thread_results() = result;
  for (;;) continue;
}

void __thread_detach(unsigned long identifier) {
  if (__unmodelled_bool()) __invalid_argument();
}

unsigned long __thread_identifier(unsigned long number) { return __unmodelled_ulong(); }

void *__thread_join(unsigned long identifier) {
  if (__unmodelled_bool()) __invalid_argument();
  if (__unmodelled_bool()) __wait_forever();
  return *__thread_results();
}

void __thread_yield(void) { return; }

void __thread_await(const unsigned *word, unsigned mask) {
  if (*word & mask) __wait_forever();
}

void __thread_await_lock(const unsigned *lock, unsigned mask) {
  if (*lock & mask) __wait_forever();
}

void __thread_await_turn(const unsigned *lock, unsigned mask) {
  if (*lock & mask) for (;;) continue;
}

void __thread_lock(const void *lock, int is_shared) { return; }

void __thread_unlock(const void *lock, int is_shared) { return; }

void __thread_acquire(const void *object) { return; }

void __thread_release(const void *object) { return; }

void __thread_sleep(const void *queue, int is_timed) {
  if (!is_timed && __unmodelled_bool()) __wait_forever();
}

void __thread_block(const void *queue, long long ticks) { return; }

// The read keeps the stores to the priority from counting as dead.
int __thread_prioritise(unsigned long number, const int *priority) { return *priority; }

void __thread_wake(const void *queue, int which) { return; }

void __thread_begin_atomic(const volatile void *object, int order, int failure_order) { return; }

void __thread_end_atomic(void) { return; }

void __thread_fence(int order) { return; }

void __thread_begin_section(void) { return; }

void __thread_end_section(void) { return; }

// Where the results of all threads flow, for the analyses that do not tell them apart.
void **__thread_results(void) {
  static void *results;
  return &results;
}

// The stores to the program's own objects are in functions of their own, so that they may race.
void __set_thread(unsigned long *thread, unsigned long identifier) { *thread = identifier; }

void __set_pointer(void **target, void *value) { *target = value; }

void __set_integer(int *target, int value) { *target = value; }

void __copy_item(void *to, const void *from, unsigned long size) {
  __check_read(from, size);
  __check_write(to, size);
  __copy(to, from, size);
}

void __free_block(void *block) { __end_block(block); }

// The word of a kernel's lock is the sum of what its holders have added. No other function writes it.
void __take_lock(unsigned *lock, unsigned share, int is_shared) {
  *lock = is_shared ? *lock + share : share;
  __thread_lock(lock, is_shared);
}

void __give_lock(unsigned *lock, unsigned share, int is_shared) {
  __thread_unlock(lock, is_shared);
  *lock = is_shared ? *lock - share : 0;
}

// Starts a task or a handler for the model of a real-time kernel.
void __thread_start(void *(*start)(void *), void *argument, const int *priority) {
  unsigned long number = __thread_next_number();
  __thread_prioritise(number, priority);
  __thread_spawn(start, 0, argument, number);
}

// As in glibc, the identifier is stored before the thread runs. The lowering adds the failure.
int pthread_create(unsigned long *thread, const int *attributes, void *(*start)(void *), void *argument) {
  unsigned long number = __thread_next_number(), identifier = __thread_identifier(number);
  IF_USED(pthread_attr_setdetachstate) int is_detached = attributes && *attributes;
  __set_thread(thread, identifier);
  __thread_spawn(start, 0, argument, number);
  IF_USED(pthread_attr_setdetachstate) if (is_detached) __thread_detach(identifier);
  return 0;
}

void pthread_exit(void *result) {
  IF_USED(pthread_key_create tss_create) __run_key_destructors();
  IF_USED(ANY_EXIT_HANDLER) if (*__thread_number() == 1) __unsupported("the end of the first thread in a program with exit handlers");
  __thread_end(result);
}

int pthread_join(unsigned long thread, void **result) {
  if (thread == pthread_self()) return 35;
  void *value = __thread_join(thread);
  if (result) __set_pointer(result, value);
  return 0;
}

int pthread_detach(unsigned long thread) {
  __thread_detach(thread);
  return 0;
}

unsigned long pthread_self(void) { return __thread_identifier(*__thread_number()); }

int pthread_equal(unsigned long left, unsigned long right) { return left == right; }

int sched_yield(void) { return 0; }

// The handlers of `pthread_cleanup_push` run only if a thread exits or is cancelled.
void __pthread_register_cancel(void *context) {
  IF_USED(pthread_exit thrd_exit) __unsupported("'pthread_cleanup_push' in a program that calls 'pthread_exit'");
}

void __pthread_unregister_cancel(void *context) { return; }

// Only an exit or a cancellation leads here, and neither is supported beside a handler.
void __pthread_unwind_next(void *context) { __VERIFIER_assume(0); }

// The first word says whether the thread is detached. No other attribute of a thread or a condition matters.
int pthread_attr_init(int *attributes) {
  *attributes = 0;
  return 0;
}

int pthread_attr_destroy(int *attributes) { return 0; }

int pthread_attr_setdetachstate(int *attributes, int state) {
  if (state != 0 && state != 1) return 22;
  *attributes = state;
  return 0;
}

// The least size is 16 KiB on x86, and at most 128 KiB elsewhere.
int pthread_attr_setstacksize(int *attributes, unsigned long size) {
  return size < 0x4000 ? 22 : size >= 0x20000 ? 0 : __unspecified("result of 'pthread_attr_setstacksize' for this size");
}

int pthread_attr_setscope(int *attributes, int scope) { return scope == 0 ? 0 : scope == 1 ? 95 : 22; }

int pthread_condattr_init(int *attributes) {
  *attributes = 0;
  return 0;
}

// A deadline may pass at any time, on either of the two clocks that glibc accepts.
int pthread_condattr_setclock(int *attributes, int clock) { return clock == 0 || clock == 1 ? 0 : 22; }

int pthread_condattr_destroy(int *attributes) { return 0; }

// Whether the nanoseconds of a `struct timespec` are out of range.
int __is_invalid_deadline(const long *deadline) { return deadline[1] < 0 || deadline[1] >= 1000000000; }

// Whatever the attributes of a mutex are, a thread holds it once a lock has succeeded.
int __lock_other_mutex(int *mutex) {
  int error = __unspecified("result of locking a mutex that is destroyed or has other attributes than a type");
  if (!error) __thread_lock(mutex, 0);
  return error;
}

int pthread_mutex_trylock(int *mutex) {
  __thread_yield();
  int type = *__mutex_type(mutex);
  if (type & ~3) return __lock_other_mutex(mutex);
  if (mutex[0] == 0) {
    mutex[0] = 1;
    mutex[1] = *__thread_number();
  } else if (type == 1 && mutex[1] == *__thread_number()) {
    if (mutex[0] == -1) return 11;
    mutex[0] += 1u;
  } else {
    return 16;
  }
  __thread_lock(mutex, 0);
  return 0;
}

int pthread_mutex_lock(int *mutex) {
  int type = *__mutex_type(mutex);
  if (type & ~3) return __lock_other_mutex(mutex);
  if ((type == 1 || type == 2) && mutex[0] && mutex[1] == *__thread_number()) {
    return type == 1 ? pthread_mutex_trylock(mutex) : 35;
  }
  __thread_await_lock((unsigned *)mutex, -1);
  mutex[0] = 1;
  mutex[1] = *__thread_number();
  __thread_lock(mutex, 0);
  return 0;
}

// The error of a wait whose deadline has passed. No clock gets beyond 2^63 nanoseconds, or beyond the greatest `time_t`.
int __time_out(long seconds) {
  if (seconds > (sizeof(long) == 4 ? 0x7ffffffe : 9223372036)) __over_approximate("a deadline that no clock reaches");
  return 110;
}

// A wait that succeeds in time is like a later attempt.
int pthread_mutex_timedlock(int *mutex, const long *deadline) {
  int error = pthread_mutex_trylock(mutex);
  if (error != 16) return error;
  __thread_yield();
  if (*__mutex_type(mutex) == 2 && mutex[1] == *__thread_number()) return 35;
  return __is_invalid_deadline(deadline) ? 22 : __time_out(deadline[0]);
}

// Only an attempt can tell how long a lock has been held, so other programs need no switch here.
int pthread_mutex_unlock(int *mutex) {
  IF_USED(pthread_mutex_trylock pthread_mutex_timedlock mtx_trylock mtx_timedlock ftrylockfile) __thread_yield();
  return __leave_mutex(mutex);
}

int __leave_mutex(int *mutex) {
  int type = *__mutex_type(mutex);
  if (type & ~3) {
    __thread_unlock(mutex, 0);
    return __unspecified("result of unlocking a mutex that is destroyed or has other attributes than a type");
  }
  if ((type == 1 || type == 2) && (mutex[0] == 0 || mutex[1] != *__thread_number())) return 1;
  __thread_unlock(mutex, 0);
  mutex[0] = type == 1 ? mutex[0] - 1u : 0;
  if (mutex[0] == 0) mutex[1] = 0;
  return 0;
}

// The first word counts the readers, or is 0x10000000 for a writer. The second is the writer or 0. As in glibc,
// a reader does not wait for a writer that waits itself.
int __take_rwlock(unsigned *lock, int is_shared) {
  IF_USED(PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP pthread_rwlockattr_setkind_np) __unsupported("a read-write lock that may prefer writers");
  lock[0] = is_shared ? lock[0] + 1 : 0x10000000;
  lock[1] = is_shared ? 0 : *__thread_number();
  __thread_lock(lock, is_shared);
  return 0;
}

int pthread_rwlock_destroy(unsigned *lock) {
  lock[0] = 0;
  return 0;
}

int pthread_rwlock_tryrdlock(unsigned *lock) {
  __thread_yield();
  return lock[0] & 0x10000000 ? 16 : __take_rwlock(lock, 1);
}

int pthread_rwlock_trywrlock(unsigned *lock) {
  __thread_yield();
  return lock[0] ? 16 : __take_rwlock(lock, 0);
}

int pthread_rwlock_rdlock(unsigned *lock) {
  if (lock[1] == *__thread_number()) return 35;
  __thread_await_lock(lock, 0x10000000);
  return __take_rwlock(lock, 1);
}

int pthread_rwlock_wrlock(unsigned *lock) {
  if (lock[1] == *__thread_number()) return 35;
  __thread_await_lock(lock, -1);
  return __take_rwlock(lock, 0);
}

int pthread_rwlock_unlock(unsigned *lock) {
  IF_USED(pthread_rwlock_tryrdlock pthread_rwlock_trywrlock) __thread_yield();
  __thread_unlock(lock, lock[1] == 0);
  lock[0] = lock[1] || !lock[0] ? 0 : lock[0] - 1;
  lock[1] = 0;
  return 0;
}

// The word is as in locks.c.
int pthread_spin_init(int *lock, int is_shared) {
  *lock = 2;
  return 0;
}

int pthread_spin_destroy(int *lock) { return pthread_spin_init(lock, 0); }

int pthread_spin_trylock(int *lock) {
  __thread_yield();
  if (*lock == 0) __invalid_argument();
  if (*lock & 1) return 16;
  *lock = 3;
  __thread_lock(lock, 0);
  return 0;
}

int pthread_spin_lock(int *lock) {
  __thread_await_lock((unsigned *)lock, 1);
  if (*lock == 0) __invalid_argument();
  *lock = 3;
  __thread_lock(lock, 0);
  return 0;
}

int pthread_spin_unlock(int *lock) {
  IF_USED(pthread_spin_trylock) __thread_yield();
  __thread_unlock(lock, 0);
  *lock = 2;
  return 0;
}

// The state is 1 after the call of the function, and 2 during it. If the function is left in another way than by a
// return, a later call either waits for ever or runs it again.
int pthread_once(int *state, void (*function)(void)) {
  unsigned awaited = 2;
  IF_USED(longjmp _longjmp siglongjmp pthread_exit thrd_exit) awaited = 0;
  __thread_await((unsigned *)state, awaited);
  IF_USED(longjmp _longjmp siglongjmp pthread_exit thrd_exit) if (*state == 2 && __unmodelled_bool()) __thread_await((unsigned *)state, 2);
  __thread_acquire(state);
  if (*state == 1) return 0;
  *state = 2;
  function();
  __thread_release(state);
  *state = 1;
  return 0;
}

// Lets other threads go first, which must not end the life of an object that is about to be used.
void __begin_use(const void *object) {
  __thread_await(object, 0);
  *(const volatile unsigned *)object;
}

// Each function that initialises a lock, a condition or the like writes its first word.
void __inspect_lock(const unsigned *lock) {
  __thread_await(lock, 0);
  __inspect(*lock);
}

// A spurious wake-up comes at once; the thread may still take any time to get the mutex back.
int pthread_cond_wait(int *condition, int *mutex) {
  __begin_use(condition);
  int error = __leave_mutex(mutex);
  if (error) return error;
  if (!__choose_spurious_wake_up()) __thread_sleep(condition, 0);
  return pthread_mutex_lock(mutex);
}

int pthread_cond_timedwait(int *condition, int *mutex, const long *deadline) {
  if (__is_invalid_deadline(deadline)) return 22;
  long seconds = deadline[0];
  __begin_use(condition);
  int error = __leave_mutex(mutex);
  if (error) return error;
  __thread_sleep(condition, 1);
  error = pthread_mutex_lock(mutex);
  return error ? error : __choose_timeout() ? __time_out(seconds) : 0;
}

int pthread_cond_signal(int *condition) {
  __begin_use(condition);
  __thread_wake(condition, __choose_woken_thread());
  return 0;
}

int pthread_cond_broadcast(int *condition) {
  __begin_use(condition);
  __thread_wake(condition, -1);
  return 0;
}

// The first word is the number of threads that a barrier is for, and the second how many have arrived.
int pthread_barrier_init(unsigned *barrier, const void *attributes, unsigned count) {
  if (count == 0) return 22;
  barrier[0] = count;
  barrier[1] = 0;
  return 0;
}

int pthread_barrier_destroy(unsigned *barrier) {
  barrier[0] = 0;
  return 0;
}

// As in glibc, the last thread gets PTHREAD_BARRIER_SERIAL_THREAD.
int pthread_barrier_wait(unsigned *barrier) {
  __begin_use(barrier);
  if (barrier[0] == 0) __invalid_argument();
  __thread_release(barrier);
  int is_last = barrier[1] + 1 >= barrier[0];
  barrier[1] = is_last ? 0 : barrier[1] + 1;
  if (is_last) __thread_wake(barrier, -1);
  else __thread_sleep(barrier, 0);
  __thread_acquire(barrier);
  return is_last ? -1 : 0;
}

// The first word is the value of a semaphore, and the second whether that is 0.
int sem_init(unsigned *semaphore, int is_shared, unsigned value) {
  if (value > 0x7fffffff) return __fail_with(22);
  semaphore[0] = value;
  semaphore[1] = value == 0;
  return 0;
}

int __fail_with(int error) {
  __set_errno(error);
  return -1;
}

int sem_destroy(unsigned *semaphore) { return sem_init(semaphore, 0, 0); }

int __take_semaphore(unsigned *semaphore) {
  __thread_acquire(semaphore);
  semaphore[0] -= 1;
  semaphore[1] = semaphore[0] == 0;
  return 0;
}

// A static semaphore without `sem_init` has the value 0, which its second word does not yet say.
int sem_wait(unsigned *semaphore) {
  if (semaphore[0] == 0) semaphore[1] = 1;
  __thread_await(semaphore + 1, 1);
  return __take_semaphore(semaphore);
}

int sem_trywait(unsigned *semaphore) {
  __thread_await(semaphore, 0);
  return semaphore[0] == 0 ? __fail_with(11) : __take_semaphore(semaphore);
}

int sem_timedwait(unsigned *semaphore, const long *deadline) {
  if (__is_invalid_deadline(deadline)) return __fail_with(22);
  __thread_await(semaphore, 0);
  return semaphore[0] == 0 ? __fail_with(__time_out(deadline[0])) : __take_semaphore(semaphore);
}

// The error is EOVERFLOW.
int sem_post(unsigned *semaphore) {
  __thread_await(semaphore, 0);
  if (semaphore[0] == 0x7fffffff) return __fail_with(75);
  __thread_release(semaphore);
  semaphore[0] += 1;
  semaphore[1] = 0;
  return 0;
}

int sem_getvalue(unsigned *semaphore, int *value) {
  __thread_await(semaphore, 0);
  __set_integer(value, semaphore[0]);
  return 0;
}

int thrd_create(unsigned long *thread, int (*start)(void *), void *argument) {
  unsigned long number = __thread_next_number();
  __set_thread(thread, __thread_identifier(number));
  __thread_spawn(0, start, argument, number);
  return 0;
}

void thrd_exit(int result) { pthread_exit((void *)(long)result); }

int thrd_join(unsigned long thread, int *result) {
  if (thread == pthread_self()) return 2;
  void *value = __thread_join(thread);
  if (result) __set_integer(result, (long)value);
  return 0;
}

int thrd_detach(unsigned long thread) { return pthread_detach(thread); }

unsigned long thrd_current(void) { return pthread_self(); }

int thrd_equal(unsigned long left, unsigned long right) { return left == right; }

void thrd_yield(void) { return; }

// The result for a deadline that has passed is `thrd_timedout` (4).
int __timed_result(int error) { return error == 110 ? 4 : __thread_result(error); }

int mtx_timedlock(int *mutex, const long *deadline) { return __timed_result(pthread_mutex_timedlock(mutex, deadline)); }

int cnd_init(int *condition) { return pthread_cond_init(condition, 0); }

void cnd_destroy(int *condition) { pthread_cond_destroy(condition); }

int cnd_wait(int *condition, int *mutex) { return __thread_result(pthread_cond_wait(condition, mutex)); }

int cnd_timedwait(int *condition, int *mutex, const long *deadline) {
  return __timed_result(pthread_cond_timedwait(condition, mutex, deadline));
}

int cnd_signal(int *condition) { return pthread_cond_signal(condition); }

int cnd_broadcast(int *condition) { return pthread_cond_broadcast(condition); }

void __sleep_forever(void) {
  static int queue;
  __thread_sleep(&queue, 0);
}

int *__stream_mutex(int index) {
  static int mutexes[8][6];
  return mutexes[index];
}

// The recursive mutex of a stream, which gets one at its first use.
int *__mutex_of_stream(void *stream) {
  static void *streams[8];
  __thread_yield();
  int index = 0;
  while (index < 7 && streams[index] && streams[index] != __key_of(stream)) index++;
  if (streams[index] && streams[index] != __key_of(stream)) __unsupported("the locks of more than 8 streams");
  streams[index] = __key_of(stream);
  int *mutex = __stream_mutex(index);
  *__mutex_type(mutex) = 1;
  return mutex;
}

void flockfile(void *stream) { pthread_mutex_lock(__mutex_of_stream(stream)); }

int ftrylockfile(void *stream) { return pthread_mutex_trylock(__mutex_of_stream(stream)); }

void funlockfile(void *stream) {
  if (pthread_mutex_unlock(__mutex_of_stream(stream))) __invalid_argument();
}

void __pass_mutex(int *mutex) {
  pthread_mutex_lock(mutex);
  pthread_mutex_unlock(mutex);
}

// The effect of `locks streams` in an entry. As for `fflush`, a null pointer stands for all streams.
void __wait_for_stream(void *stream) {
  if (stream) __pass_mutex(__mutex_of_stream(stream));
  else for (int index = 0; index < 8; index++) __pass_mutex(__stream_mutex(index));
}

// These replace the helpers in time.c. Another thread may have slept between any two readings of a clock.
void __expect_time(uint64_t seconds, uint32_t nanoseconds, uint32_t resolution) {
  if (*__has_read_clock()) __over_approximate("whether a clock misses the time of a sleep");
  *__has_read_clock() = 1;
}

void __note_sleep(uint64_t nanoseconds) { return; }
