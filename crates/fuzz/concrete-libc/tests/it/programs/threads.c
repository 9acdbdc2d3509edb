// SPDX-License-Identifier: Apache-2.0
// Each kind of synchronisation, in a program whose output is the same under all schedules.
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <threads.h>
#include <unistd.h>

#define SHOW(value) printf("%s = %ld\n", #value, (long)(value))
enum { WORKERS = 3 };

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static pthread_rwlock_t table = PTHREAD_RWLOCK_INITIALIZER;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_spinlock_t spin;
static pthread_barrier_t barrier;
static pthread_key_t key;
static sem_t done;
static _Thread_local int own[2] = {7, 8};
static atomic_int destroyed, is_published;
static int turn, by_mutex, by_table, by_spin, by_stream, message, slots[WORKERS];
static char text[8];
static struct { char neighbour; unsigned field : 12; } packed;

struct pair { long first, second; };

static struct pair pair_of(long number) { return (struct pair){number, own[1]}; }

static struct timespec deadline(int seconds) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  time.tv_sec += seconds;
  return time;
}

static void destroy(void *value) {
  free(value);
  destroyed++;
}

static void create_key(void) { pthread_key_create(&key, destroy); }

static int compare(const void *left, const void *right) { return *(int *)right - *(int *)left; }

static void *work(void *argument) {
  long number = (long)argument;
  pthread_once(&once, create_key);
  pthread_setspecific(key, malloc(1));
  errno = own[0] += number;
  pthread_mutex_lock(&mutex);
  while (turn != number) pthread_cond_wait(&condition, &mutex);
  by_mutex = 10 * by_mutex + ++turn;
  strcat(text, "x");
  pthread_cond_broadcast(&condition);
  pthread_mutex_unlock(&mutex);
  pthread_rwlock_wrlock(&table);
  by_table++;
  pthread_rwlock_unlock(&table);
  pthread_rwlock_rdlock(&table);
  slots[number] = by_table > 0;
  pthread_rwlock_unlock(&table);
  pthread_spin_lock(&spin);
  by_spin++;
  pthread_spin_unlock(&spin);
  flockfile(stdout);
  by_stream++;
  funlockfile(stdout);
  if (number == 0) packed.neighbour++;
  if (number == 1) packed.field++;
  pthread_barrier_wait(&barrier);
  qsort(own, 2, sizeof *own, compare);
  struct pair pairs[] = {pair_of(number)};
  pthread_exit((void *)(1000 * pairs->first + 100 * pairs->second + 10 * errno + slots[2 - number]));
}

static void *publish(void *unused) {
  sigset_t set;
  pthread_sigmask(SIG_BLOCK, 0, &set);
  message = sigismember(&set, SIGUSR1);
  pthread_sigmask(SIG_UNBLOCK, &set, 0);
  usleep(200);
  atomic_thread_fence(memory_order_release);
  atomic_store_explicit(&is_published, 1, memory_order_relaxed);
  sem_post(&done);
  for (;;) pause();
}

static int attempt(void *unused) {
  struct timespec now = deadline(0);
  return pthread_mutex_trylock(&mutex) + pthread_mutex_timedlock(&mutex, &now);
}

int main(void) {
  pthread_t threads[WORKERS];
  pthread_spin_init(&spin, 0);
  pthread_barrier_init(&barrier, 0, WORKERS);
  own[0] = 0;
  for (long i = WORKERS; i--;) pthread_create(&threads[i], 0, work, (void *)i);
  for (int i = 0; i < WORKERS; i++) {
    void *result;
    pthread_join(threads[i], &result);
    SHOW(result);
  }
  printf("%d %d %d %d %d %s\n", by_mutex, by_table, by_spin, by_stream, destroyed, text);
  SHOW(packed.neighbour + packed.field + own[0]);

  sigset_t set;
  pthread_attr_t attributes;
  size_t size;
  sigemptyset(&set);
  sigaddset(&set, SIGUSR1);
  pthread_sigmask(SIG_BLOCK, &set, 0);
  sem_init(&done, 0, 0);
  pthread_attr_init(&attributes);
  SHOW(pthread_attr_setstacksize(&attributes, 1 << 20));
  pthread_attr_getstacksize(&attributes, &size);
  SHOW(size);
  pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  pthread_create(threads, &attributes, publish, 0);
  while (!is_published) continue;
  SHOW(message);
  pthread_sigmask(SIG_BLOCK, 0, &set);
  SHOW(sigismember(&set, SIGUSR1));
  struct timespec now = deadline(0), later = deadline(30);
  SHOW(sem_timedwait(&done, &later));
  SHOW(sem_timedwait(&done, &now) ? errno : 0);

  thrd_t thread;
  int result;
  pthread_mutex_lock(&mutex);
  SHOW(pthread_cond_timedwait(&condition, &mutex, &now));
  thrd_create(&thread, attempt, 0);
  thrd_join(thread, &result);
  SHOW(result);

  for (int type = PTHREAD_MUTEX_RECURSIVE; type <= PTHREAD_MUTEX_ERRORCHECK; type++) {
    pthread_mutexattr_t kind;
    pthread_mutex_t lock;
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_settype(&kind, type);
    pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_PRIVATE);
    pthread_mutex_init(&lock, &kind);
    for (int i = 0; i < 2; i++) SHOW(pthread_mutex_lock(&lock));
    for (int i = 0; i < 3; i++) SHOW(pthread_mutex_unlock(&lock));
  }
  SHOW(pthread_rwlock_timedrdlock(&table, &now));
  SHOW(pthread_rwlock_timedwrlock(&table, &now));
  SHOW(pthread_setname_np(pthread_self(), "a name that is too long"));
  SHOW(pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &result) ? -1 : result);
  return 0;
}
