// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// output: Schedule:
// After a collision, slot i + 1 is written under lock i; ThreadSanitizer reports the race.
#include <pthread.h>
#include <stdlib.h>

unsigned nondet_unsigned(void);
static pthread_mutex_t locks[8];
static unsigned slots[8];
static void *insert(void *arg) {
    unsigned key = nondet_unsigned(), home = key % 8, at = home;
    pthread_mutex_lock(&locks[home]);
    if (slots[at]) at = (at + 1) % 8;
    slots[at] = key;
    pthread_mutex_unlock(&locks[home]);
    return arg;
}
int main(void) {
    pthread_t a, b;
    for (int i = 0; i < 8; i++)
        if (pthread_mutex_init(&locks[i], 0)) exit(1);
    slots[2] = 10;
    if (pthread_create(&a, 0, insert, 0) || pthread_create(&b, 0, insert, 0)) exit(1);
    pthread_join(a, 0);
    return pthread_join(b, 0);
}
