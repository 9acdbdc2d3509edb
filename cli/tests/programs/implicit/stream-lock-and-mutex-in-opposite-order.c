// expect: FALSE
// output: deadlock
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static void *report(void *unused) {
  flockfile(stdout);
  usleep(100000);
  pthread_mutex_lock(&table_lock);
  pthread_mutex_unlock(&table_lock);
  funlockfile(stdout);
  return 0;
}
int main(void) {
  pthread_t reporter;
  pthread_create(&reporter, 0, report, 0);
  pthread_mutex_lock(&table_lock);
  usleep(100000);
  puts("updated");
  pthread_mutex_unlock(&table_lock);
  return pthread_join(reporter, 0);
}
