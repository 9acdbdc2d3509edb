// expect: FALSE
// output: data race
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

static void *work(void *unused) {
  tzset();
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  setenv("A", "1", 1);
  return pthread_join(worker, 0);
}
