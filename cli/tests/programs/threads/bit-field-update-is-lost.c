// expect: FALSE
// run: --checks assertions
#include <assert.h>
#include <pthread.h>
static struct { unsigned is_read : 1, is_written : 1; } flags;
static void *mark(void *unused) { flags.is_read = 1; return 0; }
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, mark, 0);
  flags.is_written = 1;
  pthread_join(thread, 0);
  assert(flags.is_read && flags.is_written);
}
