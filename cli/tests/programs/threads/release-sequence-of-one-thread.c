// expect: TRUE
// In C17 a later store of the same thread continues a release sequence.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static int data;
static atomic_int stage;
static void *work(void *argument) {
  data = 1;
  atomic_store_explicit(&stage, 1, memory_order_release);
  atomic_store_explicit(&stage, 2, memory_order_relaxed);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  if (atomic_load_explicit(&stage, memory_order_acquire) == 2) assert(data == 1);
  pthread_join(id, 0);
}
