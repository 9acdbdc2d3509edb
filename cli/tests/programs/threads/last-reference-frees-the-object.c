// expect: TRUE
// Only the decrement that returns 1 frees, after both reads; ThreadSanitizer and ASan are silent.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct blob { atomic_int references; int size; };
static void release(struct blob *blob) {
    if (atomic_fetch_sub_explicit(&blob->references, 1, memory_order_acq_rel) == 1) free(blob);
}
static void *reader(void *arg) {
    struct blob *blob = arg;
    assert(blob->size == 12);
    release(blob);
    return 0;
}
int main(void) {
    pthread_t id;
    struct blob *blob = malloc(sizeof *blob);
    if (!blob) return 1;
    atomic_init(&blob->references, 2);
    blob->size = 12;
    if (pthread_create(&id, 0, reader, blob)) exit(1);
    reader(blob);
    return pthread_join(id, 0);
}
