// expect: TRUE
// output: Found by: abstract interpretation
// 0 <= size <= capacity holds whenever the mutex is free; ThreadSanitizer and ASan are silent.
#include <pthread.h>
#include <stdlib.h>

int nondet_int(void);
struct stack { pthread_mutex_t lock; int size, capacity, *items; };
static void *client(void *arg) {
    struct stack *stack = arg;
    for (int value; (value = nondet_int()) != 0;) {
        pthread_mutex_lock(&stack->lock);
        if (value % 2 && stack->size < stack->capacity) stack->items[stack->size++] = value;
        else if (stack->size > 0) stack->items[--stack->size] = 0;
        pthread_mutex_unlock(&stack->lock);
    }
    return 0;
}
int main(void) {
    pthread_t a, b;
    struct stack *stack = calloc(1, sizeof *stack);
    if (!stack || pthread_mutex_init(&stack->lock, 0)) exit(1);
    stack->capacity = nondet_int();
    if (stack->capacity < 1 || !(stack->items = calloc(stack->capacity, sizeof(int)))) exit(1);
    if (pthread_create(&a, 0, client, stack) || pthread_create(&b, 0, client, stack)) exit(1);
    pthread_join(a, 0);
    pthread_join(b, 0);
    pthread_mutex_destroy(&stack->lock);
    free(stack->items);
    free(stack);
}
