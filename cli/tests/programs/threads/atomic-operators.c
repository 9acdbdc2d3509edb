// expect: TRUE
#include <assert.h>
#include <pthread.h>

static _Atomic int count;
static void *work(void *argument) {
  count++;
  count += 2;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  count--;
  pthread_join(id, 0);
  assert(count == 2);
}
