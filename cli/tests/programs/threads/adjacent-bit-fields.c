// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// They are one memory location, although each has a byte of its own.
#include <pthread.h>

static struct { unsigned low : 8, high : 8; } flags;
static void *work(void *argument) {
  flags.low = 1;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  flags.high = 1;
  pthread_join(id, 0);
}
