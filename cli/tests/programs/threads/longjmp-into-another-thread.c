// expect: FALSE
// output: longjmp(recovery, 1)
#include <pthread.h>
#include <setjmp.h>
static jmp_buf recovery;
static void *work(void *unused) { longjmp(recovery, 1); }
int main(void) {
  pthread_t thread;
  if (setjmp(recovery)) return 1;
  if (pthread_create(&thread, 0, work, 0)) return 1;
  pthread_join(thread, 0);
}
