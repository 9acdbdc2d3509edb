// expect: TRUE
// output: Found by: abstract interpretation
// Only the value at the release of the lock is seen by others.
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
int nondet_int(void);
static int depth;
static void *work(void *argument) {
  pthread_mutex_lock(&lock);
  assert(depth == 0);
  depth++;
  depth--;
  pthread_mutex_unlock(&lock);
  return argument;
}
int main(void) {
  for (pthread_t id; nondet_int();) pthread_create(&id, 0, work, 0);
}
