// expect: FALSE
// run: --64
// output: [incompatible-call]
// output: [data-race]
#include <pthread.h>

static int progress;
static void *work() {
  progress = 1;
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  progress = 2;
  return pthread_join(worker, 0);
}
