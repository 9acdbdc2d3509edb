// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// output: Schedule:
// The first test of is_built races with its store; ThreadSanitizer reports it.
#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned squares[16];
static volatile int is_built;
static unsigned square(unsigned n) {
    if (!is_built) {
        pthread_mutex_lock(&lock);
        if (!is_built) {
            for (unsigned i = 0; i < 16; i++) squares[i] = i * i;
            is_built = 1;
        }
        pthread_mutex_unlock(&lock);
    }
    return squares[n % 16];
}
static void *user(void *arg) { return square(3) == 9 ? arg : 0; }
int main(void) {
    pthread_t a, b;
    if (pthread_create(&a, 0, user, 0) || pthread_create(&b, 0, user, 0)) exit(1);
    pthread_join(a, 0);
    return pthread_join(b, 0);
}
