// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// output: Schedule:
// A relaxed store orders nothing, so the accesses to result race (C11 5.1.2.4); ThreadSanitizer reports it.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

static int result;
static atomic_bool has_result;
static void *compute(void *arg) {
    result = 6 * 7;
    atomic_store_explicit(&has_result, 1, memory_order_relaxed);
    return arg;
}
int main(void) {
    pthread_t id;
    int seen = 0;
    if (pthread_create(&id, 0, compute, 0)) exit(1);
    if (atomic_load_explicit(&has_result, memory_order_acquire)) seen = result;
    pthread_join(id, 0);
    return seen == 1;
}
