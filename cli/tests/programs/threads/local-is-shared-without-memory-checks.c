// expect: UNKNOWN
// output: unknown [assertion]
// run: --preset absint --checks assertions
#include <assert.h>
#include <pthread.h>
static void *work(void *result) {
  *(int *)result = 5;
  return 0;
}
int main(void) {
  int result = 0;
  pthread_t id;
  pthread_create(&id, 0, work, &result);
  pthread_join(id, 0);
  assert(result != 5);
}
