// expect: TRUE
#include <assert.h>
#include <pthread.h>

static pthread_barrier_t barrier;
static int left, right;
static void *work(void *argument) {
  left = 1;
  pthread_barrier_wait(&barrier);
  assert(right == 1);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_barrier_init(&barrier, 0, 2);
  pthread_create(&id, 0, work, 0);
  right = 1;
  pthread_barrier_wait(&barrier);
  assert(left == 1);
  pthread_join(id, 0);
}
