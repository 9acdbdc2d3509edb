// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: SIGINT must arrive as call number 2 of `free` returns
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
static char *volatile buffer;
static sigset_t set;
static void clean_up(int number) {
  free(buffer);
  _Exit(1);
}
static void *work(void *permits) {
  if (permits) pthread_sigmask(SIG_UNBLOCK, &set, 0);
  buffer = malloc(8);
  free(buffer);
  buffer = 0;
  return 0;
}
int main(void) {
  pthread_t id;
  sigaddset(&set, SIGINT);
  pthread_sigmask(SIG_BLOCK, &set, 0);
  signal(SIGINT, clean_up);
  work(0);
  pthread_create(&id, 0, work, &set);
  pthread_join(id, 0);
}
