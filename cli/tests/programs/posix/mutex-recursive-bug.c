// expect: FALSE
#include <pthread.h>
#include <stdlib.h>
struct counter { pthread_mutex_t lock; int values[2]; };
int main(void) {
  struct counter *counter = malloc(sizeof *counter);
  pthread_mutexattr_t attributes;
  if (!counter || pthread_mutexattr_init(&attributes)) return 1;
  pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_RECURSIVE);
  pthread_mutex_init(&counter->lock, &attributes);
  for (int i = 0; i < 3; i++)
    if (pthread_mutex_lock(&counter->lock) == 0) counter->values[i] = i;
}
