# SPDX-License-Identifier: Apache-2.0
# <pthread.h>, <semaphore.h> and <threads.h>. Most functions of <pthread.h> return the number of an
# error, or 0.

# Threads
pthread_create(thread, attributes, start, argument): writes *thread; reads *attributes?;
    keeps argument; calls concurrently start(argument); returns 0..
pthread_tryjoin_np(thread, value): stores any in *value? if result == 0; returns 0..
pthread_join(thread, value): stores any in *value? if result == 0; returns 0..; may block
pthread_timedjoin_np(thread, value, deadline): stores any in *value? if result == 0;
    reads *deadline?; returns 0..; when deadline == 0 { may block }
pthread_detach(thread): returns 0..
pthread_exit(value): keeps value; exits
pthread_self(): keeps errno
pthread_gettid_np(thread): returns -1 or 1..
pthread_equal(left, right): keeps errno
pthread_once(control, initialise): updates *control; calls initialise(); returns 0..; may block
pthread_atfork(prepare, parent, child): calls later prepare?(); calls later parent?();
    calls later child?(); returns 0..
pthread_cancel(thread): unsupported "the cancellation of a thread"
pthread_testcancel():
pthread_setcancelstate, pthread_setcanceltype(value, old): writes *old?; returns 0..
__pthread_register_cancel, __pthread_unregister_cancel, __pthread_unwind_next(context):
    unsupported "a cleanup handler of a thread"
pthread_getconcurrency, pthread_yield(): returns 0..
pthread_setconcurrency(level): returns 0..
pthread_getcpuclockid(thread, clock): writes *clock; returns 0..
pthread_getschedparam(thread, policy, parameters): writes *policy; writes *parameters; returns 0..
pthread_setschedparam(thread, policy, parameters): reads *parameters; returns 0..
pthread_setschedprio(thread, priority): returns 0..
pthread_getname_np(thread, name, size): writes string name[size] if result == 0; returns 0..
pthread_setname_np(thread, name): reads string name; returns 0..
pthread_getaffinity_np(thread, size, set): writes set[size bytes]; returns 0..
pthread_setaffinity_np(thread, size, set): reads set[size bytes]; returns 0..
pthread_getattr_np(thread, attributes): writes *attributes; returns 0..;
    unchecked "the set of processors that the attributes own"

# Data of a thread
pthread_key_create(key, destroy): writes *key; calls later destroy?(any); returns 0..
pthread_key_delete(key): returns 0..
pthread_getspecific(key): returns any
pthread_setspecific(key, value): keeps value; returns 0..

# Attributes
pthread_attr_init, pthread_barrierattr_init, pthread_condattr_init, pthread_mutexattr_init,
    pthread_rwlockattr_init(attributes): writes *attributes; returns 0..
pthread_attr_destroy, pthread_barrierattr_destroy, pthread_condattr_destroy,
    pthread_mutexattr_destroy, pthread_rwlockattr_destroy(attributes): updates *attributes;
    returns 0..
pthread_attr_getdetachstate, pthread_attr_getguardsize, pthread_attr_getinheritsched,
    pthread_attr_getschedparam, pthread_attr_getschedpolicy, pthread_attr_getscope,
    pthread_attr_getstacksize, pthread_barrierattr_getpshared, pthread_condattr_getclock,
    pthread_condattr_getpshared, pthread_mutexattr_getprioceiling, pthread_mutexattr_getprotocol,
    pthread_mutexattr_getpshared, pthread_mutexattr_getrobust, pthread_mutexattr_gettype,
    pthread_rwlockattr_getpshared, pthread_rwlockattr_getkind_np(attributes, value):
    reads *attributes; writes *value; returns 0..
pthread_attr_setdetachstate, pthread_attr_setguardsize, pthread_attr_setinheritsched,
    pthread_attr_setschedpolicy, pthread_attr_setscope, pthread_attr_setstacksize,
    pthread_barrierattr_setpshared, pthread_condattr_setclock, pthread_condattr_setpshared,
    pthread_mutexattr_setprioceiling, pthread_mutexattr_setprotocol, pthread_mutexattr_setpshared,
    pthread_mutexattr_setrobust, pthread_mutexattr_settype, pthread_rwlockattr_setpshared,
    pthread_rwlockattr_setkind_np(attributes, value): updates *attributes; returns 0..
pthread_attr_setschedparam(attributes, parameters): updates *attributes; reads *parameters;
    returns 0..
pthread_attr_getstack(attributes, stack, size): reads *attributes; stores any in *stack;
    writes *size; returns 0..
pthread_attr_setstack(attributes, stack, size): updates *attributes; keeps writable stack[size];
    returns 0..
pthread_attr_getstackaddr(attributes, stack): reads *attributes; stores any in *stack; returns 0..
pthread_attr_setstackaddr(attributes, stack): unsupported "a stack of unknown size"
pthread_attr_getaffinity_np(attributes, size, set): reads *attributes; writes set[size bytes];
    returns 0..
pthread_attr_setaffinity_np(attributes, size, set): updates *attributes; reads set[size bytes]?;
    returns 0..; unchecked "the set of processors that the attributes own"

# Locks
pthread_mutex_init, pthread_rwlock_init, pthread_cond_init(object, attributes): writes *object;
    reads *attributes?; returns 0..
pthread_spin_init(lock, shared): writes *lock; returns 0..
pthread_mutex_destroy, pthread_mutex_trylock, pthread_mutex_unlock, pthread_mutex_consistent,
    pthread_rwlock_destroy, pthread_rwlock_tryrdlock, pthread_rwlock_trywrlock,
    pthread_rwlock_unlock, pthread_spin_destroy, pthread_spin_trylock, pthread_spin_unlock(lock):
    updates *lock; returns 0..
pthread_mutex_lock, pthread_rwlock_rdlock, pthread_rwlock_wrlock, pthread_spin_lock(lock):
    updates *lock; returns 0..; may block
pthread_mutex_timedlock, pthread_rwlock_timedrdlock, pthread_rwlock_timedwrlock(lock, deadline):
    updates *lock; reads *deadline; returns 0..
pthread_mutex_clocklock, pthread_rwlock_clockrdlock,
    pthread_rwlock_clockwrlock(lock, clock, deadline): updates *lock; reads *deadline; returns 0..
pthread_mutex_getprioceiling(lock, ceiling): reads *lock; writes *ceiling; returns 0..
pthread_mutex_setprioceiling(lock, ceiling, old): updates *lock; writes *old; returns 0..; may block

# Conditions and barriers. PTHREAD_BARRIER_SERIAL_THREAD is -1.
pthread_cond_destroy, pthread_cond_signal, pthread_cond_broadcast(condition): updates *condition;
    returns 0..
pthread_cond_wait(condition, lock): updates *condition; updates *lock; returns 0..; may block
pthread_cond_timedwait(condition, lock, deadline): updates *condition; updates *lock;
    reads *deadline; returns 0..
pthread_cond_clockwait(condition, lock, clock, deadline): updates *condition; updates *lock;
    reads *deadline; returns 0..
pthread_barrier_init(barrier, attributes, count): writes *barrier; reads *attributes?; returns 0..
pthread_barrier_destroy(barrier): updates *barrier; returns 0..
pthread_barrier_wait(barrier): updates *barrier; returns -1..; may block

# Semaphores. Opening one name twice gives the same address, so it is not a new handle.
sem_init(semaphore, shared, value): writes *semaphore; returns -1..0
sem_destroy, sem_post, sem_trywait(semaphore): updates *semaphore; returns -1..0
sem_wait(semaphore): updates *semaphore; returns -1..0; may block
sem_timedwait(semaphore, deadline): updates *semaphore; reads *deadline; returns -1..0
sem_clockwait(semaphore, clock, deadline): updates *semaphore; reads *deadline; returns -1..0
sem_getvalue(semaphore, value): updates *semaphore; writes *value; returns -1..0
sem_open(name, flags, ...): reads string name; returns any
sem_close(semaphore): may write *semaphore; returns -1..0
sem_unlink(name): reads string name; returns -1..0

# The threads of C11. The codes of the results are defined by the implementation.
thrd_create(thread, start, argument): writes *thread; keeps argument;
    calls concurrently start(argument)
thrd_join(thread, value): writes *value?; may block
thrd_detach(thread):
thrd_exit(value): exits
thrd_current, thrd_yield():
thrd_equal(left, right): keeps errno
thrd_sleep(duration, remaining): reads *duration; writes *remaining? if 0; returns ..0;
    sleeps duration->tv_sec * 1000000000 + duration->tv_nsec
call_once(flag, initialise): updates *flag; calls initialise(); may block
mtx_init(lock, type): writes *lock
cnd_init(condition): writes *condition
mtx_destroy, mtx_trylock, mtx_unlock, cnd_destroy, cnd_signal, cnd_broadcast(object):
    updates *object
mtx_lock(object): updates *object; may block
mtx_timedlock(lock, deadline): updates *lock; reads *deadline
cnd_wait(condition, lock): updates *condition; updates *lock; may block
cnd_timedwait(condition, lock, deadline): updates *condition; updates *lock; reads *deadline
tss_create(key, destroy): writes *key; calls later destroy?(any)
tss_delete(key):
tss_get(key): returns any
tss_set(key, value): keeps value

# <stdatomic.h> has these as functions as well as macros. Its other operations are only macros.
atomic_flag_clear, atomic_flag_test_and_set(flag): updates *flag; keeps errno
atomic_flag_clear_explicit, atomic_flag_test_and_set_explicit(flag, order): updates *flag;
    keeps errno
atomic_signal_fence, atomic_thread_fence(order): keeps errno
