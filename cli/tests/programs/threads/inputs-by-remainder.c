// expect: TRUE
// output: Found by: schedules
// Four executions stand for all inputs.
#include <assert.h>
#include <pthread.h>

unsigned nondet_unsigned(void);
static int slots[4];
static void *work(void *argument) {
  slots[nondet_unsigned() % 4] = 1;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  pthread_join(id, 0);
  assert(slots[0] + slots[1] + slots[2] + slots[3] == 1);
}
