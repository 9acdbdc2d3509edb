// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
#include <pthread.h>
#include <string.h>

static char buffer[8];
static void *work(void *argument) {
  memset(buffer, 1, sizeof buffer);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  buffer[7] = 0;
  pthread_join(id, 0);
}
