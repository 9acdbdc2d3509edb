// expect: FALSE
// run: --stop-on-fail
// output: error[out-of-bounds-write]
// output: Schedule:
// No data race, but both threads may see the last free slot; UBSan reports index 3 under random delays.
#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int entries[3], used;
static int has_room(void) {
    pthread_mutex_lock(&lock);
    int result = used < 3;
    pthread_mutex_unlock(&lock);
    return result;
}
static void append(int value) {
    pthread_mutex_lock(&lock);
    entries[used++] = value;
    pthread_mutex_unlock(&lock);
}
static void *logger(void *arg) {
    for (int i = 0; i < 2; i++)
        if (has_room()) append(i);
    return arg;
}
int main(void) {
    pthread_t a, b;
    if (pthread_create(&a, 0, logger, 0) || pthread_create(&b, 0, logger, 0)) exit(1);
    pthread_join(a, 0);
    pthread_join(b, 0);
    return entries[0];
}
