// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: SIGTERM must arrive as call number 1 of `sigwait` waits
#include <pthread.h>
#include <signal.h>
static sigset_t set;
static int counts[8];
static void *listen(void *unused) {
  int number;
  while (sigwait(&set, &number) == 0) counts[number] = 1;
  return 0;
}
int main(void) {
  pthread_t id;
  sigaddset(&set, SIGHUP);
  sigaddset(&set, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &set, 0);
  pthread_create(&id, 0, listen, 0);
  pthread_join(id, 0);
}
