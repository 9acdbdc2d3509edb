// expect: TRUE
#include <assert.h>
#include <pthread.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static int calls;
static void initialise(void) { calls++; }
static void *work(void *argument) {
  pthread_once(&once, initialise);
  assert(calls == 1);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  work(0);
  pthread_join(id, 0);
}
