// expect: TRUE
// no-output: some interleaving
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int x, y, count;
static int seen, also_seen;

static void *work(void *unused) {
  x = 1;
  seen = y;
  atomic_fetch_add_explicit(&count, 1, memory_order_relaxed);
  return 0;
}

int main(void) {
  pthread_t id;
  if (pthread_create(&id, 0, work, 0)) return 1;
  y = 1;
  also_seen = x;
  atomic_fetch_add_explicit(&count, 1, memory_order_relaxed);
  pthread_join(id, 0);
  assert((seen || also_seen) && count == 2);
}
