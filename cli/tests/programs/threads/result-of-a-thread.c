// expect: FALSE
// run: --stop-on-fail
// output: error[assertion]
// No analysis may take the result for that of no thread.
#include <assert.h>
#include <pthread.h>

static int found;
static void *work(void *argument) { return &found; }
int main(void) {
  pthread_t id;
  void *result;
  pthread_create(&id, 0, work, 0);
  pthread_join(id, &result);
  assert(!result);
}
