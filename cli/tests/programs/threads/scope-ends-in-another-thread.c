// expect: FALSE
// run: --checks memory --self-check
// output: use-after-scope
// A thread that frees nothing may still end the object between two accesses by one pointer.
#include <pthread.h>
#include <sched.h>
int *shared;
static void *work(void *unused) {
  int cell = 2;
  shared = &cell;
  sched_yield();
  shared = 0;
  return 0;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, work, 0);
  int *seen = shared;
  if (!seen) return 0;
  int value = *seen;
  *seen = value;
}
