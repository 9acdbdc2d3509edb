// expect: TRUE
#include <pthread.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned count;
static void release(void *mutex) { pthread_mutex_unlock(mutex); }
static void *work(void *unused) {
  pthread_mutex_lock(&lock);
  pthread_cleanup_push(release, &lock);
  count++;
  pthread_cleanup_pop(1);
  return 0;
}
int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, work, 0)) return 1;
  work(0);
  pthread_join(thread, 0);
}
