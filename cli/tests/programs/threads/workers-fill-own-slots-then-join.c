// expect: TRUE
// Worker i writes only slot i, and main reads after joining all; ThreadSanitizer and ASan are silent.
#include <pthread.h>
#include <stdlib.h>

int nondet_int(void);
struct part { pthread_t id; int first; long sum; };
static void *work(void *arg) {
    struct part *part = arg;
    part->sum = part->first + 1L;
    return 0;
}
int main(void) {
    int count = nondet_int();
    if (count < 1 || count > 64) return 0;
    struct part *parts = calloc(count, sizeof *parts);
    if (!parts) return 1;
    for (int i = 0; i < count; i++) {
        parts[i].first = i;
        if (pthread_create(&parts[i].id, 0, work, &parts[i])) exit(1);
    }
    for (int i = 0; i < count; i++) pthread_join(parts[i].id, 0);
    int is_empty = parts[count - 1].sum == 0;
    free(parts);
    return is_empty;
}
