// expect: TRUE
#define _GNU_SOURCE
#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;
static int data;
static void *work(void *argument) {
  pthread_mutex_lock(&lock);
  pthread_mutex_lock(&lock);
  pthread_mutex_unlock(&lock);
  data = 1;
  pthread_mutex_unlock(&lock);
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_mutex_lock(&lock);
  data = 2;
  pthread_mutex_unlock(&lock);
  pthread_join(id, 0);
}
