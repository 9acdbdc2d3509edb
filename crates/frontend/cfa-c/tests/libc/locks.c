// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <pthread.h>
#include <threads.h>

static pthread_mutex_t mutexes[] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP,
                                    PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP, PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP};
static pthread_mutexattr_t attributes;
static pthread_rwlock_t shared = PTHREAD_RWLOCK_INITIALIZER;
static pthread_spinlock_t spin;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static once_flag flag = ONCE_FLAG_INIT;
static pthread_key_t key, other;
static mtx_t plain;

static void set_up(void) { see(7); }
static void destroy(void *value) { see(value == &key), pthread_setspecific(key, value); }

static void use(pthread_mutex_t *mutex, _Bool can_relock) {
  SEE(pthread_mutex_lock, mutex), SEE(pthread_mutex_trylock, mutex), SEE(pthread_mutex_destroy, mutex);
  if (can_relock) SEE(pthread_mutex_lock, mutex);
  for (int i = 0; i < (can_relock ? 4 : 1); i++) SEE(pthread_mutex_unlock, mutex);
  SEE(pthread_mutex_destroy, mutex), SEE(pthread_mutex_lock, mutex);
}

static void cases(void) {
  CASE EACH(type, mutexes) use(&mutexes[type], type == 1 || type == 2);
  CASE SEE(pthread_mutex_init, mutexes + 1, NULL), use(mutexes + 1, 0);
  CASE {
    pthread_cond_t condition;
    SEE(pthread_cond_init, &condition, NULL), SEE(pthread_cond_destroy, &condition);
  }
  CASE for (int type = -1; type < 5; type++) {
    SEE(pthread_mutexattr_init, &attributes), SEE(pthread_mutexattr_settype, &attributes, type);
    SEE(pthread_mutex_init, mutexes, &attributes), SEE(pthread_mutexattr_destroy, &attributes), use(mutexes, type == 1 || type == 2);
  }
  CASE {
    SEE(pthread_rwlock_rdlock, &shared), SEE(pthread_rwlock_tryrdlock, &shared), SEE(pthread_rwlock_unlock, &shared);
    SEE(pthread_rwlock_trywrlock, &shared), SEE(pthread_rwlock_unlock, &shared), SEE(pthread_rwlock_wrlock, &shared);
    SEE(pthread_rwlock_wrlock, &shared), SEE(pthread_rwlock_rdlock, &shared), SEE(pthread_rwlock_tryrdlock, &shared);
    SEE(pthread_rwlock_unlock, &shared), SEE(pthread_rwlock_destroy, &shared), SEE(pthread_rwlock_init, &shared, NULL);
    SEE(pthread_rwlock_trywrlock, &shared);
  }
  CASE {
    SEE(pthread_spin_init, &spin, 0), SEE(pthread_spin_lock, &spin), SEE(pthread_spin_trylock, &spin);
    SEE(pthread_spin_unlock, &spin), SEE(pthread_spin_trylock, &spin), SEE(pthread_spin_unlock, &spin), SEE(pthread_spin_destroy, &spin);
  }
  CASE for (int i = 0; i < 2; i++) SEE(pthread_once, &once, set_up), CALL(call_once, &flag, set_up);
  CASE for (int type = 0; type < 4; type++) {
    SEE(mtx_init, &plain, type), SEE(mtx_lock, &plain), SEE(mtx_trylock, &plain), SEE(mtx_unlock, &plain);
    if (type & mtx_recursive) SEE(mtx_unlock, &plain), SEE(mtx_unlock, &plain);
    CALL(mtx_destroy, &plain);
  }
  CASE {
    SEE(pthread_key_create, &key, destroy), SEE(tss_create, &other, NULL), SEE_AS(see_truth, pthread_getspecific, key);
    SEE(pthread_setspecific, key, &key), SEE(tss_set, other, &other), see(CALL(tss_get, other) == &other);
    CALL(tss_delete, other), SEE_AS(see_truth, tss_get, other), see(pthread_getspecific(key) == &key);
  }
  CASE SEE(pthread_key_create, &key, destroy), SEE(pthread_setspecific, key, &key), pthread_exit(NULL);
  CASE SEE(pthread_key_create, &key, destroy), SEE(pthread_setspecific, key, &key), SEE(pthread_key_delete, key), pthread_exit(NULL);
}
