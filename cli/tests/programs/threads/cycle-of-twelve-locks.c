// expect: FALSE
// run: --stop-on-fail --steplimit 1G
// output: deadlock
// All twelve threads must stop between their two locks.
#include <pthread.h>
enum { SEATS = 12 };
static pthread_mutex_t forks[SEATS];

static void *dine(void *argument) {
  long seat = (long)argument;
  pthread_mutex_lock(&forks[seat]);
  pthread_mutex_lock(&forks[(seat + 1) % SEATS]);
  pthread_mutex_unlock(&forks[(seat + 1) % SEATS]);
  pthread_mutex_unlock(&forks[seat]);
  return 0;
}

int main(void) {
  pthread_t guests[SEATS];
  for (long seat = 0; seat < SEATS; seat++)
    if (pthread_create(&guests[seat], 0, dine, (void *)seat)) return 1;
  for (int seat = 0; seat < SEATS; seat++) pthread_join(guests[seat], 0);
}
