// expect: FALSE
// run: --checks assertions --confirm
// output: error[assertion]
// output: the program reaches the error
// The schedule must switch between a read and a write that race.
#include <assert.h>
#include <pthread.h>

static int count;
static void *work(void *argument) {
  count++;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  count++;
  pthread_join(id, 0);
  assert(count == 2);
}
