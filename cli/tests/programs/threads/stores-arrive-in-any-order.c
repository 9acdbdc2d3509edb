// expect: UNKNOWN
// output: weak memory orders may take out of order
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int x, y;
static int seen, also_seen;

static void *work(void *unused) {
  atomic_store_explicit(&x, 1, memory_order_release);
  atomic_store_explicit(&y, 2, memory_order_release);
  return 0;
}

int main(void) {
  pthread_t id;
  if (pthread_create(&id, 0, work, 0)) return 1;
  atomic_store_explicit(&y, 1, memory_order_release);
  atomic_store_explicit(&x, 2, memory_order_release);
  pthread_join(id, 0);
  assert(x == 2 || y == 2);
}
