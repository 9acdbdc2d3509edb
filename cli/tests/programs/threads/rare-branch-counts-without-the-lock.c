// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// output: Schedule:
// ThreadSanitizer reports a data race on stats.total if a status is 503.
#include <pthread.h>
#include <stdlib.h>

int nondet_int(void);
static struct { pthread_mutex_t lock; unsigned total, served; } stats = {PTHREAD_MUTEX_INITIALIZER};
static void account(int status) {
    if (status == 503) {
        stats.total++;
        return;
    }
    pthread_mutex_lock(&stats.lock);
    stats.total++;
    stats.served += status == 200;
    pthread_mutex_unlock(&stats.lock);
}
static void *serve(void *arg) {
    for (int i = 0; i < 3; i++) account(nondet_int());
    return arg;
}
int main(void) {
    pthread_t a, b;
    if (pthread_create(&a, 0, serve, 0) || pthread_create(&b, 0, serve, 0)) exit(1);
    pthread_join(a, 0);
    return pthread_join(b, 0);
}
