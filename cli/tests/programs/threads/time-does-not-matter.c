// expect: TRUE
// output: Found by: schedules
// The model of `time` computes with an input that has too many values to try.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

static atomic_int count;

static void *work(void *unused) {
  count++;
  return 0;
}

int main(void) {
  pthread_t id;
  time_t start = time(0);
  pthread_create(&id, 0, work, 0);
  count++;
  pthread_join(id, 0);
  assert(count == 2);
}
