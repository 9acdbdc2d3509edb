// expect: TRUE
// The acquire load synchronises with the release store (C11 7.17.3); ThreadSanitizer is silent.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

static struct { int length; char text[8]; } message;
static atomic_int is_ready;
static void *sender(void *arg) {
    message.text[0] = 'o';
    message.text[1] = 'k';
    message.length = 2;
    atomic_store_explicit(&is_ready, 1, memory_order_release);
    return arg;
}
int main(void) {
    pthread_t id;
    if (pthread_create(&id, 0, sender, 0)) exit(1);
    while (!atomic_load_explicit(&is_ready, memory_order_acquire)) {}
    assert(message.text[message.length - 1] == 'k');
    return pthread_join(id, 0);
}
