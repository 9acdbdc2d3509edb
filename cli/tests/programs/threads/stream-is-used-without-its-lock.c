// expect: UNKNOWN
// run: --steplimit 1G
// output: 'putc_unlocked' in a program with threads
#include <pthread.h>
#include <stdio.h>

static void *work(void *unused) {
  putc_unlocked('x', stdout);
  return 0;
}

int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  work(0);
  pthread_join(id, 0);
}
