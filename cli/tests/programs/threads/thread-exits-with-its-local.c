// expect: UNKNOWN
// output: unknown [use-after-scope]
// run: --preset absint --checks memory
#include <pthread.h>
static void *work(void *unused) {
  int local;
  pthread_exit(&local);
}
int main(void) {
  void *result;
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_join(id, &result);
  if (result) *(int *)result = 1;
}
