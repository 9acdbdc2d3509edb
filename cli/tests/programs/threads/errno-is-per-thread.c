// expect: TRUE
#include <assert.h>
#include <errno.h>
#include <pthread.h>

static void *work(void *argument) {
  errno = 5;
  return argument;
}
int main(void) {
  pthread_t id;
  errno = 3;
  pthread_create(&id, 0, work, 0);
  assert(errno == 3);
  pthread_join(id, 0);
}
