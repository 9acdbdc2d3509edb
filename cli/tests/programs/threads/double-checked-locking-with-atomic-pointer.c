// expect: TRUE
// The table is filled before its release store and never written again; ThreadSanitizer is silent.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct table { int divisor; };
static struct table *_Atomic instance;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct table *get(void) {
    struct table *table = atomic_load_explicit(&instance, memory_order_acquire);
    if (table) return table;
    pthread_mutex_lock(&lock);
    table = atomic_load_explicit(&instance, memory_order_relaxed);
    if (!table) {
        if (!(table = malloc(sizeof *table))) exit(1);
        table->divisor = 8;
        atomic_store_explicit(&instance, table, memory_order_release);
    }
    pthread_mutex_unlock(&lock);
    return table;
}
static void *user(void *arg) { return 64 / get()->divisor ? arg : 0; }
int main(void) {
    pthread_t a, b;
    if (pthread_create(&a, 0, user, 0) || pthread_create(&b, 0, user, 0)) exit(1);
    pthread_join(a, 0);
    return pthread_join(b, 0);
}
