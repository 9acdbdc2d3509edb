// expect: UNKNOWN
// run: --checks memory --steplimit 200M
// output: result of 'pthread_once'
// glibc 2.36 runs the function again if its thread has exited within it, and then the index is 2.
#include <pthread.h>
static pthread_once_t once = PTHREAD_ONCE_INIT;
static _Atomic int attempts;
static int table[2];
static void initialise(void) {
  int attempt = ++attempts;
  if (attempt == 1) pthread_exit(0);
  table[attempt] = 1;
}
static void *work(void *unused) {
  pthread_once(&once, initialise);
  return 0;
}
int main(void) {
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
