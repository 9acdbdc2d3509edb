// expect: FALSE
// run: --stop-on-fail --checks memory
// output: error[use-after-free]
// output: Schedule:
// The reader keeps the pointer after unlocking; ASan reports a use after free under random delays.
#include <pthread.h>
#include <stdlib.h>

struct settings { int timeout; };
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct settings *current;
static void reload(int timeout) {
    struct settings *fresh = malloc(sizeof *fresh);
    if (!fresh) exit(1);
    fresh->timeout = timeout;
    pthread_mutex_lock(&lock);
    free(current);
    current = fresh;
    pthread_mutex_unlock(&lock);
}
static void *reader(void *arg) {
    pthread_mutex_lock(&lock);
    struct settings *settings = current;
    pthread_mutex_unlock(&lock);
    return settings->timeout > 10 ? arg : 0;
}
int main(void) {
    pthread_t id;
    reload(5);
    if (pthread_create(&id, 0, reader, 0)) exit(1);
    reload(30);
    return pthread_join(id, 0);
}
