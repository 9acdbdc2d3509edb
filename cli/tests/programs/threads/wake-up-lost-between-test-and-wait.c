// expect: FALSE
// run: --stop-on-fail
// output: error[deadlock]
// output: Schedule:
// If the signal comes between the test and the wait, main waits for ever; seen under random delays.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t finished = PTHREAD_COND_INITIALIZER;
static atomic_int is_done;
static void *worker(void *arg) {
    is_done = 1;
    pthread_cond_signal(&finished);
    return arg;
}
int main(void) {
    pthread_t id;
    if (pthread_create(&id, 0, worker, 0)) exit(1);
    pthread_mutex_lock(&lock);
    while (!is_done) pthread_cond_wait(&finished, &lock);
    pthread_mutex_unlock(&lock);
    return pthread_join(id, 0);
}
