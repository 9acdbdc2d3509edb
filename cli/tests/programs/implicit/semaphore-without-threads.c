// expect: UNKNOWN
// run: --steplimit 300M
// output: whether 'sem_wait' waits forever
#include <semaphore.h>

int main(void) {
  static sem_t slots;
  return sem_wait(&slots);
}
