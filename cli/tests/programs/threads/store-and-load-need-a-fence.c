// expect: UNKNOWN
// output: weak memory orders may take out of order
// Both loads may yield 0, also on x86-64, where it takes some thousand rounds.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int has_work, is_asleep;
static int worker_saw_work;

static void *worker(void *unused) {
  atomic_store_explicit(&is_asleep, 1, memory_order_release);
  worker_saw_work = atomic_load_explicit(&has_work, memory_order_acquire);
  return 0;
}

int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, worker, 0)) return 1;
  atomic_store_explicit(&has_work, 1, memory_order_release);
  int must_wake = atomic_load_explicit(&is_asleep, memory_order_acquire);
  pthread_join(thread, 0);
  assert(worker_saw_work || must_wake);
  return 0;
}
