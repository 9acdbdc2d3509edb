// Any number of threads count requests. Without -DMENDED, one branch forgets the lock.
#include <pthread.h>

int nondet_int(void);
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned total;

static void *serve(void *argument) {
#ifndef MENDED
  if (nondet_int() == 503) {
    total++;
    return argument;
  }
#endif
  pthread_mutex_lock(&lock);
  total++;
  pthread_mutex_unlock(&lock);
  return argument;
}

int main(void) {
  for (pthread_t id; nondet_int();) pthread_create(&id, 0, serve, 0);
}
