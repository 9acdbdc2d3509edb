// expect: UNKNOWN
// run: --no-test-cases --steplimit 1G
// output: the identifier of a thread that has ended
#include <pthread.h>

static void *work(void *unused) { return 0; }

int main(void) {
  pthread_t ids[2];
  for (int i = 0; i < 2; i++) pthread_create(&ids[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(ids[0], 0);
}
