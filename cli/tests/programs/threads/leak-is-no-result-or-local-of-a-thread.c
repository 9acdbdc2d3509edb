// expect: TRUE
// run: --64 --spec ../../../../examples/valid-memsafety.prp --steplimit 300M
// One block is the result of a thread, and the other is held by a thread that is still running.
#include <pthread.h>
#include <stdlib.h>
static void *make(void *unused) { return malloc(1); }
static void *use(void *block) {
  pthread_mutex_t own = PTHREAD_MUTEX_INITIALIZER;
  pthread_mutex_lock(&own);
  free(block);
  return 0;
}
int main(void) {
  pthread_t maker, user;
  void *made;
  pthread_create(&maker, 0, make, 0);
  pthread_join(maker, &made);
  pthread_create(&user, 0, use, made);
}
