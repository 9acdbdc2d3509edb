// expect: TRUE
#include <assert.h>
#include <pthread.h>
#include <unistd.h>
static int calls;
static void count(void) { calls++; }
int main(void) {
  if (pthread_atfork(count, count, count)) return 1;
  fork();
  assert(calls == 2);
}
