// expect: UNKNOWN
// output: weak memory orders may take out of order
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int x, y;
static int seen, also_seen;

static void *work(void *unused) {
  seen = atomic_load_explicit(&x, memory_order_relaxed);
  atomic_store_explicit(&y, 1, memory_order_relaxed);
  return 0;
}

int main(void) {
  pthread_t id;
  if (pthread_create(&id, 0, work, 0)) return 1;
  also_seen = atomic_load_explicit(&y, memory_order_relaxed);
  atomic_store_explicit(&x, 1, memory_order_relaxed);
  pthread_join(id, 0);
  assert(!(seen && also_seen));
}
