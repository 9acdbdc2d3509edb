// expect: TRUE
// POSIX: the first call runs the function and later ones do not; the compiled program passes. No thread is started.
#include <assert.h>
#include <pthread.h>
static pthread_once_t once = PTHREAD_ONCE_INIT;
static int runs;
static void set_up(void) { runs++; }
int main(void) {
  pthread_once(&once, set_up);
  pthread_once(&once, set_up);
  assert(runs == 1);
}
