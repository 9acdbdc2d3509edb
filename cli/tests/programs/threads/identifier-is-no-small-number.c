// expect: UNKNOWN
// run: --no-test-cases --steplimit 600M
// output: 1 open line
#include <assert.h>
#include <pthread.h>

static void *work(void *argument) {

  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_join(id, 0);
  assert((unsigned)id == id);
}
