// expect: FALSE
// run: --checks memory
// output: error[use-after-free]
#include <pthread.h>
#include <stdlib.h>

static pthread_cond_t *changed;
static void *work(void *argument) {
  pthread_cond_signal(changed);
  return argument;
}
int main(void) {
  pthread_t id;
  if (!(changed = calloc(1, sizeof *changed))) return 0;
  pthread_create(&id, 0, work, 0);
  free(changed);
  pthread_join(id, 0);
}
