// expect: TRUE
// No thread is created, so the lock is free at each call and set_up runs once; ThreadSanitizer and ASan are silent.
#include <pthread.h>
int nondet_int(void);
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int items[4], count, limit;
static void set_up(void) { limit = 4; }
static void remember(int item) {
    pthread_once(&once, set_up);
    pthread_mutex_lock(&lock);
    if (count < limit) items[count++] = item;
    pthread_mutex_unlock(&lock);
}
int main(void) {
    for (int item; (item = nondet_int()) != 0;) remember(item);
    return items[0];
}
