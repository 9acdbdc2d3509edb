// expect: FALSE
// output: data-race
#include <pthread.h>
int input(void);
static unsigned redraws;
static void *redraw(void *unused) {
  if (input()) redraws++;
  return unused;
}
int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, redraw, 0)) return 1;
  redraw(0);
  pthread_join(thread, 0);
}
