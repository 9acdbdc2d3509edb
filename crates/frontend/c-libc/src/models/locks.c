// SPDX-License-Identifier: Apache-2.0
// Models of the locks, one-time calls and keys of <pthread.h> and <threads.h> for a program with one thread.
// A lock has its state in its first words, and is free if they are 0, as with the static initialisers.
// The errors are EPERM (1), EAGAIN (11), EBUSY (16), EINVAL (22) and EDEADLK (35).

// Where glibc's initialisers put the type of a mutex: normal (0), recursive (1), error-checking (2) or
// adaptive (3). Other values stand for a destroyed mutex, or for attributes without a model.
int *__mutex_type(int *mutex) { return mutex + (sizeof(void *) == 8 ? 4 : 3); }

int pthread_cond_init(int *condition, const void *attributes) {
  *condition = 0;
  return 0;
}

int pthread_cond_destroy(int *condition) { return pthread_cond_init(condition, 0); }

int pthread_mutexattr_init(int *attributes) {
  *attributes = 0;
  return 0;
}

int pthread_mutexattr_destroy(int *attributes) { return 0; }

int pthread_mutexattr_settype(int *attributes, int type) {
  if (type < 0 || type > 3) return 22;
  *attributes = (*attributes & ~3) | type;
  return 0;
}

// The first word is the number of times that the mutex is locked, and the second is its owner.
int pthread_mutex_init(int *mutex, const int *attributes) {
  mutex[0] = 0;
  mutex[1] = 0;
  *__mutex_type(mutex) = attributes ? *attributes : 0;
  return 0;
}

int pthread_mutex_destroy(int *mutex) {
  if (*__mutex_type(mutex) & ~3) return __unspecified("result of 'pthread_mutex_destroy' for this kind of mutex");
  if (mutex[0]) return 16;
  *__mutex_type(mutex) = -1;
  return 0;
}

int pthread_mutex_trylock(int *mutex) {
  int type = *__mutex_type(mutex);
  if (type & ~3) return __unspecified("result of locking a mutex that is destroyed or has other attributes than a type");
  if (mutex[0] == 0) {
    mutex[0] = 1;
    mutex[1] = *__thread_number();
    return 0;
  }
  if (type != 1 || mutex[1] != *__thread_number()) return 16;
  if (mutex[0] == -1) return 11;
  mutex[0] += 1u;
  return 0;
}

int pthread_mutex_lock(int *mutex) {
  int type = *__mutex_type(mutex), error = pthread_mutex_trylock(mutex);
  if (type & ~3 || error != 16) return error;
  if (type != 2 || mutex[1] != *__thread_number()) __wait_forever();
  return 35;
}

// glibc does not check who unlocks a normal mutex.
int pthread_mutex_unlock(int *mutex) {
  int type = *__mutex_type(mutex);
  if (type & ~3) return __unspecified("result of unlocking a mutex that is destroyed or has other attributes than a type");
  if ((type == 1 || type == 2) && (mutex[0] == 0 || mutex[1] != *__thread_number())) return 1;
  mutex[0] = type == 1 ? mutex[0] - 1u : 0;
  return 0;
}

// The first word is the number of readers, and the second is the writer or 0.
int pthread_rwlock_init(unsigned *lock, const void *attributes) {
  lock[0] = 0;
  lock[1] = 0;
  return 0;
}

int pthread_rwlock_destroy(unsigned *lock) { return 0; }

int pthread_rwlock_tryrdlock(unsigned *lock) {
  if (lock[1]) return 16;
  if (lock[0] >= 0x0fffffff) return 11;
  lock[0]++;
  return 0;
}

int pthread_rwlock_trywrlock(unsigned *lock) {
  if (lock[0] || lock[1]) return 16;
  lock[1] = *__thread_number();
  return 0;
}

// The result of waiting for a read-write lock, given that of trying it.
int __wait_for_rwlock(unsigned *lock, int error) {
  if (error != 16) return error;
  if (lock[1] != *__thread_number()) __wait_forever();
  return 35;
}

int pthread_rwlock_rdlock(unsigned *lock) { return __wait_for_rwlock(lock, pthread_rwlock_tryrdlock(lock)); }

int pthread_rwlock_wrlock(unsigned *lock) { return __wait_for_rwlock(lock, pthread_rwlock_trywrlock(lock)); }

int pthread_rwlock_unlock(unsigned *lock) {
  if (lock[1]) lock[1] = 0;
  else if (lock[0]) lock[0]--;
  return 0;
}

// The word is 2 if the lock is free, and 3 if it is taken. On x86, glibc takes one of zeros for taken.
int pthread_spin_init(int *lock, int is_shared) { return pthread_spin_unlock(lock); }

int pthread_spin_destroy(int *lock) { return 0; }

int pthread_spin_trylock(int *lock) {
  if (*lock == 0) __invalid_argument();
  if (*lock != 2) return 16;
  *lock = 3;
  return 0;
}

int pthread_spin_lock(int *lock) {
  if (pthread_spin_trylock(lock)) __wait_forever();
  return 0;
}

int pthread_spin_unlock(int *lock) {
  *lock = 2;
  return 0;
}

// The state is 1 after the call of the function, and 2 during it.
int pthread_once(int *state, void (*function)(void)) {
  if (*state == 1) return 0;
  IF_USED(longjmp _longjmp siglongjmp fork) if (*state) __unsupported("'pthread_once' after its function has been left by 'longjmp' or 'fork'");
  if (*state) __wait_forever();
  *state = 2;
  function();
  *state = 1;
  return 0;
}

// The keys are the numbers below this one, which is at most PTHREAD_KEYS_MAX.
unsigned *__key_count(void) {
  static unsigned count;
  return &count;
}

void **__key_value(unsigned key) {
  static _Thread_local void *values[1024];
  return &values[key % 1024];
}

void **__key_destructor(unsigned key) {
  static void *destructors[1024];
  return &destructors[key % 1024];
}

_Bool *__key_is_deleted(unsigned key) {
  static _Bool is_deleted[1024];
  return &is_deleted[key % 1024];
}

// Takes the least key that has been deleted, as glibc does, or else the next new one.
unsigned __reuse_key(void) {
  unsigned key = 0;
  while (key < *__key_count() && !*__key_is_deleted(key)) key++;
  IF_USED(pthread_create thrd_create) if (key < *__key_count()) __unsupported("a key that is used again in a program with threads");
  *__key_is_deleted(key) = 0;
  return key;
}

int pthread_key_create(unsigned *key, void (*destructor)(void *)) {
  unsigned next = *__key_count();
  IF_USED(pthread_key_delete tss_delete) next = __reuse_key();
  if (next >= 1024) return 11;
  IF_USED(pthread_exit thrd_exit pthread_create thrd_create) *__key_destructor(next) = destructor;
  if (next == *__key_count()) *__key_count() = next + 1;
  *key = next;
  return 0;
}

int pthread_key_delete(unsigned key) {
  if (key >= *__key_count() || *__key_is_deleted(key)) return __unspecified("result of 'pthread_key_delete' for a key that the program has not created");
  *__key_is_deleted(key) = 1;
  *__key_value(key) = 0;
  IF_USED(pthread_exit thrd_exit pthread_create thrd_create) *__key_destructor(key) = 0;
  return 0;
}

// glibc allocates memory for the keys from 32 on.
int pthread_setspecific(unsigned key, const void *value) {
  IF_USED(pthread_key_delete tss_delete) if (*__key_is_deleted(key)) return __unspecified("result of 'pthread_setspecific' for this key");
  int error = key >= *__key_count() || key >= 32 ? __unspecified("result of 'pthread_setspecific' for this key") : 0;
  if (!error) *__key_value(key) = (void *)value;
  return error;
}

void *pthread_getspecific(unsigned key) { return *__key_value(key); }

// The end of a thread runs the destructors up to four times; `exit` does not run them.
void __run_key_destructors(void) {
  for (int round = 0; round < 4; round++) {
    for (unsigned key = 0; key < *__key_count(); key++) {
      void *value = *__key_value(key), (*destructor)(void *) = *__key_destructor(key);
      *__key_value(key) = 0;
      if (value && destructor) destructor(value);
    }
  }
}

// Maps an error to `thrd_success` (0), `thrd_busy` (1), `thrd_error` (2) or `thrd_nomem` (3).
int __thread_result(int error) { return error == 0 ? 0 : error == 16 ? 1 : error == 12 ? 3 : 2; }

// `mtx_recursive` is 1, and `mtx_timed` is 2.
int mtx_init(int *mutex, int type) {
  int attributes = type == 1 || type == 3;
  return pthread_mutex_init(mutex, &attributes);
}

void mtx_destroy(int *mutex) { pthread_mutex_destroy(mutex); }

int mtx_lock(int *mutex) { return __thread_result(pthread_mutex_lock(mutex)); }

int mtx_trylock(int *mutex) { return __thread_result(pthread_mutex_trylock(mutex)); }

int mtx_unlock(int *mutex) { return __thread_result(pthread_mutex_unlock(mutex)); }

void call_once(int *state, void (*function)(void)) { pthread_once(state, function); }

int tss_create(unsigned *key, void (*destructor)(void *)) { return __thread_result(pthread_key_create(key, destructor)); }

void tss_delete(unsigned key) { pthread_key_delete(key); }

int tss_set(unsigned key, void *value) { return __thread_result(pthread_setspecific(key, value)); }

void *tss_get(unsigned key) { return pthread_getspecific(key); }
