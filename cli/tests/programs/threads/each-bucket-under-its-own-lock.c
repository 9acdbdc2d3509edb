// expect: TRUE
// output: Found by: abstract interpretation
// Every access to a bucket holds the lock of that bucket; ThreadSanitizer and ASan are silent.
#include <pthread.h>
#include <stdlib.h>

unsigned nondet_unsigned(void);
static struct bucket { pthread_mutex_t lock; int used; unsigned keys[4]; } buckets[16];
static void insert(unsigned key) {
    struct bucket *bucket = &buckets[key % 16];
    pthread_mutex_lock(&bucket->lock);
    if (bucket->used < 4) bucket->keys[bucket->used++] = key;
    pthread_mutex_unlock(&bucket->lock);
}
static void *client(void *arg) {
    for (unsigned key; (key = nondet_unsigned()) != 0;) insert(key);
    return arg;
}
int main(void) {
    pthread_t ids[3];
    for (int i = 0; i < 16; i++)
        if (pthread_mutex_init(&buckets[i].lock, 0)) exit(1);
    for (int i = 0; i < 3; i++)
        if (pthread_create(&ids[i], 0, client, 0)) exit(1);
    for (int i = 0; i < 3; i++) pthread_join(ids[i], 0);
    return 0;
}
