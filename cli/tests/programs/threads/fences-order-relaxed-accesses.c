// expect: TRUE
// no-output: some interleaving
// ThreadSanitizer reports a race here.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static int data;
static atomic_int is_ready;
static void *work(void *argument) {
  data = 1;
  atomic_thread_fence(memory_order_release);
  atomic_store_explicit(&is_ready, 1, memory_order_relaxed);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  while (!atomic_load_explicit(&is_ready, memory_order_relaxed)) continue;
  atomic_thread_fence(memory_order_acquire);
  assert(data == 1);
  pthread_join(id, 0);
}
