// expect: TRUE
// run: --64 --spec ../../../../examples/valid-memsafety.prp --steplimit 300M
#include <pthread.h>
#include <stdlib.h>
static int *latest;
static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static void *publish(void *unused) {
  int *value = malloc(sizeof *value);
  pthread_mutex_lock(&guard);
  free(latest);
  latest = value;
  pthread_mutex_unlock(&guard);
  return unused;
}
int main(void) {
  pthread_t other;
  pthread_create(&other, 0, publish, 0);
  publish(0);
  pthread_join(other, 0);
  free(latest);
}
