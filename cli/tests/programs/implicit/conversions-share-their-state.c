// expect: FALSE
// output: data race
#include <pthread.h>
#include <wchar.h>

static void *work(void *unused) {
  mbrlen("a", 1, 0);
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  work(0);
  return pthread_join(worker, 0);
}
