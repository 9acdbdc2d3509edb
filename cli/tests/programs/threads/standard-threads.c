// expect: TRUE
#include <assert.h>
#include <threads.h>

static mtx_t lock;
static int count;
static int work(void *argument) {
  mtx_lock(&lock);
  count++;
  mtx_unlock(&lock);
  return 7;
}
int main(void) {
  thrd_t id;
  int result;
  if (mtx_init(&lock, mtx_plain) != thrd_success || thrd_create(&id, work, 0) != thrd_success) return 1;
  work(0);
  thrd_join(id, &result);
  assert(count == 2 && result == 7);
}
