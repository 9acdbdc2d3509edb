// expect: FALSE
// run: --stop-on-fail
// output: * schedule-names-its-file.c:8: writes count
#include <pthread.h>

extern int count;
static void *work(void *unused) {
  count = 1;
  return 0;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  work(0);
}
