// expect: FALSE
// run: --stop-on-fail
// output: error[assertion]
// output: creating the thread fails
#include <assert.h>
#include <pthread.h>

static void *work(void *argument) { return argument; }
int main(void) {
  pthread_t id;
  assert(pthread_create(&id, 0, work, 0) == 0);
}
