// expect: UNKNOWN
// output: daemon
#include <assert.h>
#include <pthread.h>
#include <unistd.h>
int main(void) {
  pthread_mutexattr_t attributes;
  pthread_mutex_t mutex;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ERRORCHECK);
  pthread_mutex_init(&mutex, &attributes);
  pthread_mutex_lock(&mutex);
  daemon(1, 1);
  assert(pthread_mutex_unlock(&mutex) == 0);
}
