// expect: TRUE
// output: Found by: abstract interpretation
// output: a spin lock in `lock`
// output: a flag in `is_built` that is set once
#include <pthread.h>
#include <stdatomic.h>

static atomic_flag lock = ATOMIC_FLAG_INIT;
static int is_built, divisor;

static void *work(void *unused) {
  while (atomic_flag_test_and_set_explicit(&lock, memory_order_acquire)) {}
  if (!is_built) divisor = 3, is_built = 1;
  atomic_flag_clear_explicit(&lock, memory_order_release);
  return 6 / divisor ? unused : 0;
}

int main(void) {
  for (pthread_t id;;) pthread_create(&id, 0, work, 0);
}
