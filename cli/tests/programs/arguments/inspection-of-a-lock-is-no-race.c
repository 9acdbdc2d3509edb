// expect: UNKNOWN
// run: --checks default,uninitialized
// output: [uninitialized-read] `pthread_mutex_lock
// no-output: [data-race]
// Initialisation is not decided with threads, but its check must not make the lock race.
#include <pthread.h>
static void *work(void *lock) {
  pthread_mutex_lock(lock);
  pthread_mutex_unlock(lock);
  return 0;
}
int main(void) {
  pthread_mutex_t lock;
  pthread_mutex_init(&lock, 0);
  pthread_t thread;
  pthread_create(&thread, 0, work, &lock);
  work(&lock);
  pthread_join(thread, 0);
}
