// expect: FALSE
// run: --stop-on-fail
// output: error[use-after-scope]
#include <pthread.h>

static void *work(void *argument) { return *(int *)argument ? argument : 0; }
static pthread_t start(void) {
  int setting = 1;
  pthread_t id;
  pthread_create(&id, 0, work, &setting);
  return id;
}
int main(void) { pthread_join(start(), 0); }
