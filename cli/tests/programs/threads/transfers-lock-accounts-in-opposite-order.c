// expect: FALSE
// run: --stop-on-fail
// output: error[deadlock]
// output: Schedule:
// Each thread may hold one lock and wait for the other; ThreadSanitizer reports the inversion, and it hangs under random delays.
#include <pthread.h>
#include <stdlib.h>

unsigned nondet_unsigned(void);
static struct account { pthread_mutex_t lock; unsigned balance; } accounts[4];
static void transfer(struct account *from, struct account *to) {
    if (from == to) return;
    pthread_mutex_lock(&from->lock);
    pthread_mutex_lock(&to->lock);
    if (from->balance) from->balance--, to->balance++;
    pthread_mutex_unlock(&to->lock);
    pthread_mutex_unlock(&from->lock);
}
static void *teller(void *arg) {
    unsigned from = nondet_unsigned() % 4, to = nondet_unsigned() % 4;
    transfer(&accounts[from], &accounts[to]);
    return arg;
}
int main(void) {
    pthread_t a, b;
    for (int i = 0; i < 4; i++)
        if (pthread_mutex_init(&accounts[i].lock, 0)) exit(1);
    if (pthread_create(&a, 0, teller, 0) || pthread_create(&b, 0, teller, 0)) exit(1);
    pthread_join(a, 0);
    return pthread_join(b, 0);
}
