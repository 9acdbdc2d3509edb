// expect: TRUE
#include <pthread.h>
#include <stdio.h>

static int lines;
static void *work(void *unused) {
  flockfile(stdout);
  printf("%d\n", ++lines);
  funlockfile(stdout);
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  work(0);
  return pthread_join(worker, 0);
}
