// expect: UNKNOWN
// run: --steplimit 2G
// output: data-race
#include <pthread.h>
void lock(void), unlock(void);
static unsigned redraws;
static void *redraw(void *unused) {
  lock();
  redraws++;
  unlock();
  return unused;
}
int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, redraw, 0)) return 1;
  redraw(0);
  pthread_join(thread, 0);
}
