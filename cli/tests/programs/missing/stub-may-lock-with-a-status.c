// expect: UNKNOWN
// run: --steplimit 2G
// output: data-race
#include <pthread.h>
int acquire(void), release(void);
static unsigned redraws;
static void *redraw(void *unused) {
  if (acquire() != 0) return 0;
  redraws++;
  if (release() != 0) return 0;
  return unused;
}
int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, redraw, 0)) return 1;
  redraw(0);
  pthread_join(thread, 0);
}
