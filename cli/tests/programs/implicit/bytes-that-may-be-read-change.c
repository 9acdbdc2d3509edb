// expect: UNKNOWN
// run: --verbose --steplimit 300M --no-test-cases
// output: [data-race] `request.l_len
#include <fcntl.h>
#include <pthread.h>

static struct flock request;
static void *work(void *unused) {
  request.l_len = 1;
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  fcntl(0, F_SETLK, &request);
  return pthread_join(worker, 0);
}
