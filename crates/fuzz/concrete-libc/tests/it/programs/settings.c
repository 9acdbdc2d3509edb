// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) do { errno = 0; long it = (long)(call); printf("%s = %ld, %d\n", #call, it, it < 0 ? errno : 0); } while (0)
#define GET(function, object) SHOW(function(object, &value) ? -1 : value)

static int value;
static char name[16];

static void *work(void *argument) {
  prctl(PR_GET_NAME, name);
  puts(name);
  SHOW(pthread_setname_np(pthread_self(), "worker"));
  return 0;
}

static void threads(void) {
  pthread_attr_t attributes;
  pthread_t thread;
  size_t size;
  void *stack = aligned_alloc(4096, 1 << 18), *start;
  struct sched_param parameters = {5};
  pthread_attr_init(&attributes);
  SHOW((pthread_attr_getguardsize(&attributes, &size), size));
  SHOW(pthread_attr_setguardsize(&attributes, 0));
  GET(pthread_attr_getscope, &attributes);
  SHOW(pthread_attr_setschedparam(&attributes, &parameters));
  SHOW(pthread_attr_setschedpolicy(&attributes, 9));
  SHOW(pthread_attr_setschedpolicy(&attributes, SCHED_RR));
  SHOW(pthread_attr_setschedparam(&attributes, &parameters));
  GET(pthread_attr_getschedpolicy, &attributes);
  SHOW((pthread_attr_getschedparam(&attributes, &parameters), parameters.sched_priority));
  SHOW(pthread_attr_setinheritsched(&attributes, PTHREAD_EXPLICIT_SCHED));
  GET(pthread_attr_getinheritsched, &attributes);
  pthread_attr_setschedpolicy(&attributes, SCHED_OTHER);
  SHOW(pthread_create(&thread, &attributes, work, 0));
  pthread_attr_setinheritsched(&attributes, PTHREAD_INHERIT_SCHED);
  SHOW(pthread_attr_setstack(&attributes, stack, 1));
  SHOW(pthread_attr_setstack(&attributes, stack, 1 << 18));
  SHOW((pthread_attr_getstack(&attributes, &start, &size), start == stack ? size : 0));
  SHOW(pthread_attr_setaffinity_np(&attributes, 0, 0));
  SHOW(pthread_setname_np(pthread_self(), "a name that is too long"));
  prctl(PR_SET_NAME, "a name that is too long");
  SHOW(pthread_create(&thread, &attributes, work, 0) || pthread_join(thread, 0));
  SHOW(pthread_getname_np(pthread_self(), name, 15));
  SHOW(pthread_getname_np(pthread_self(), name, 16) || puts(name) < 0);
}

static void scheduling(void) {
  struct sched_param parameters = {1};
  cpu_set_t set;
  SHOW(sched_get_priority_min(SCHED_FIFO) + sched_get_priority_max(SCHED_RR));
  SHOW(sched_get_priority_max(99));
  SHOW(sched_setscheduler(0, SCHED_OTHER, &parameters));
  SHOW(pthread_setschedprio(pthread_self(), 1));
  SHOW(sched_getparam(0, &parameters) || sched_setparam(0, &parameters));
  SHOW(pthread_getschedparam(pthread_self(), &value, &parameters) || value != sched_getscheduler(0));
  SHOW(pthread_setschedparam(pthread_self(), SCHED_FIFO, &parameters));
  SHOW(sched_getaffinity(0, sizeof set, &set) || sched_setaffinity(0, sizeof set, &set));
  SHOW(pthread_getaffinity_np(pthread_self(), 1, &set));
  SHOW(pthread_setaffinity_np(pthread_self(), sizeof set, &(cpu_set_t){0}));
}

static void locks(void) {
  pthread_mutexattr_t attributes;
  pthread_mutex_t mutex;
  pthread_mutexattr_init(&attributes);
  SHOW(pthread_mutexattr_setprotocol(&attributes, 3));
  SHOW(pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT));
  SHOW(pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ERRORCHECK));
  GET(pthread_mutexattr_getprioceiling, &attributes);
  SHOW(pthread_mutexattr_setprioceiling(&attributes, 100));
  SHOW(pthread_mutexattr_setprioceiling(&attributes, 99));
  SHOW(pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST));
  GET(pthread_mutexattr_getrobust, &attributes);
  pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_STALLED);
  SHOW(pthread_mutexattr_setpshared(&attributes, 2));
  GET(pthread_mutexattr_getpshared, &attributes);
  GET(pthread_mutexattr_getprioceiling, &attributes);
  GET(pthread_mutexattr_getprotocol, &attributes);
  GET(pthread_mutexattr_gettype, &attributes);
  struct timespec past = {0};
  SHOW(pthread_mutex_init(&mutex, &attributes) || pthread_mutex_clocklock(&mutex, CLOCK_REALTIME, &past));
  SHOW(pthread_mutex_lock(&mutex));

  pthread_condattr_t of_condition;
  pthread_cond_t condition;
  pthread_condattr_init(&of_condition);
  SHOW(pthread_condattr_setclock(&of_condition, CLOCK_MONOTONIC));
  SHOW(pthread_condattr_setpshared(&of_condition, PTHREAD_PROCESS_PRIVATE));
  GET(pthread_condattr_getclock, &of_condition);
  GET(pthread_condattr_getpshared, &of_condition);
  pthread_cond_init(&condition, &of_condition);
  SHOW(pthread_cond_clockwait(&condition, &mutex, CLOCK_BOOTTIME, &past));
  SHOW(pthread_cond_clockwait(&condition, &mutex, CLOCK_MONOTONIC, &past));
  pthread_mutex_unlock(&mutex);

  pthread_barrierattr_t of_barrier;
  pthread_rwlockattr_t of_table;
  pthread_rwlock_t table = PTHREAD_RWLOCK_INITIALIZER;
  sem_t semaphore;
  SHOW(pthread_barrierattr_init(&of_barrier) + pthread_rwlockattr_init(&of_table));
  SHOW(pthread_barrierattr_setpshared(&of_barrier, 2) + pthread_rwlockattr_setpshared(&of_table, 0));
  GET(pthread_barrierattr_getpshared, &of_barrier);
  GET(pthread_rwlockattr_getpshared, &of_table);
  SHOW(pthread_barrierattr_destroy(&of_barrier));
  SHOW(pthread_rwlock_clockrdlock(&table, CLOCK_MONOTONIC, &past));
  SHOW(pthread_rwlock_clockwrlock(&table, CLOCK_MONOTONIC, &past));
  pthread_rwlock_unlock(&table);
  sem_init(&semaphore, 0, 0);
  SHOW(sem_clockwait(&semaphore, CLOCK_MONOTONIC, &past));
}

static void process(void) {
  SHOW(prctl(PR_SET_DUMPABLE, 5L));
  SHOW(prctl(PR_SET_DUMPABLE, 0L) ?: prctl(PR_GET_DUMPABLE));
  SHOW(prctl(PR_SET_KEEPCAPS, 1L) ?: prctl(PR_GET_KEEPCAPS));
  SHOW(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) ?: prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L));
  SHOW(prctl(PR_SET_TIMERSLACK, 7L) ?: prctl(PR_GET_TIMERSLACK));
  SHOW(prctl(PR_CAPBSET_READ, 99L));
  SHOW(prctl(PR_CAP_AMBIENT, (long)PR_CAP_AMBIENT_CLEAR_ALL, 0L, 0L, 0L));
  SHOW(prctl(PR_CAP_AMBIENT, (long)PR_CAP_AMBIENT_IS_SET, 0L, 0L, 0L));
  SHOW(prctl(PR_GET_PDEATHSIG, &value) ?: value);
  SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1L) ?: prctl(PR_GET_CHILD_SUBREAPER, &value) ?: value);
  char entry[] = "B=2";
  setenv("A", "1", 1);
  putenv(entry);
  *entry = 'A';
  SHOW(unsetenv("A") || getenv("A"));
  SHOW(getrandom(name, 1, 64));
  SHOW(waitpid(-1, 0, 64));

  // The grandchild dies with its parent, and this process learns of both.
  int ready[2], first, second;
  pipe(ready);
  fflush(stdout);
  if (!fork()) {
    if (fork()) _exit(read(ready[0], name, 1));
    prctl(PR_SET_PDEATHSIG, (long)SIGTERM);
    write(ready[1], "", 1);
    pause();
  }
  SHOW(wait(&first) > 0 && wait(&second) > 0 ? first + second : -1);
}

static void spawning(void) {
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  SHOW(posix_spawnattr_setflags(&attributes, 0x4000));
  posix_spawn_file_actions_init(&actions);
  SHOW(posix_spawn_file_actions_addclose(&actions, getdtablesize()));
  SHOW(posix_spawn_file_actions_adddup2(&actions, 1, -1));
  SHOW(posix_spawn_file_actions_addopen(&actions, getdtablesize(), "new", O_RDONLY, 0));
  SHOW(posix_spawn_file_actions_addchdir_np(&actions, "docs"));
  posix_spawn_file_actions_addopen(&actions, 9, "new", O_CREAT | O_WRONLY, 0600);
  SHOW(posix_spawn_file_actions_addfchdir_np(&actions, open(".", O_RDONLY)));
  SHOW(posix_spawn_file_actions_addclosefrom_np(&actions, 3));
  SHOW(posix_spawn(0, "./a.txt", &actions, 0, (char *[]){"a", 0}, environ));
  SHOW(access("docs/new", F_OK));
  posix_spawn_file_actions_destroy(&actions);
}

int main(void) {
  process();
  spawning();
  scheduling();
  locks();
  threads();
}
