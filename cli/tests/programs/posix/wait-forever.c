// expect: UNKNOWN
// output: waits forever
#include <assert.h>
#include <semaphore.h>
int main(void) {
  sem_t semaphore;
  sem_init(&semaphore, 0, 0);
  sem_wait(&semaphore);
  assert(0);
}
