// expect: TRUE
// output: Found by: abstract interpretation
// Each thread has its own depth, trail and heap block; ThreadSanitizer and ASan are silent.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

int nondet_int(void);
static _Thread_local int depth;
static _Thread_local char trail[4];
static void enter(char tag) { trail[depth++] = tag; }
static void leave(void) { trail[--depth] = 0; }
static void *request(void *arg) {
    char *copy = malloc(2);
    if (!copy) return arg;
    enter('a');
    enter('b');
    copy[0] = trail[0];
    copy[1] = trail[1];
    leave();
    leave();
    assert(depth == 0 && copy[1] == 'b');
    free(copy);
    return arg;
}
int main(void) {
    for (pthread_t id; nondet_int();)
        if (!pthread_create(&id, 0, request, 0)) pthread_detach(id);
    return request(0) != 0;
}
