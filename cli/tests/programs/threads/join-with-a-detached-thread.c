// expect: FALSE
// run: --steplimit 1G
// output: error[precondition]
#include <pthread.h>

static void *work(void *argument) {

  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_detach(id);
  pthread_join(id, 0);
}
