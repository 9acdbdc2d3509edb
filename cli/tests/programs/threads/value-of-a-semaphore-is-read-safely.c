// expect: TRUE
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>

static sem_t semaphore;

static void *post(void *unused) {
  sem_post(&semaphore);
  return 0;
}

int main(void) {
  pthread_t id;
  int value;
  sem_init(&semaphore, 0, 0);
  pthread_create(&id, 0, post, 0);
  sem_getvalue(&semaphore, &value);
  assert(value <= 1);
  pthread_join(id, 0);
}
