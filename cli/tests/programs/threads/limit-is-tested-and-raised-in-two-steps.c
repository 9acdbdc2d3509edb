// expect: FALSE
// run: --confirm --stop-on-fail
// output: the program reaches the error
// Only a switch between two atomic operations lets both threads in.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int users;
static _Atomic int last;

static void *enter(void *unused) {
  if (users == 0) atomic_store(&last, atomic_fetch_add(&users, 1) + 1);
  last += 0;
  return 0;
}

int main(void) {
  pthread_t first, second;
  last = 0;
  pthread_create(&first, 0, enter, 0);
  pthread_create(&second, 0, enter, 0);
  pthread_join(first, 0);
  pthread_join(second, 0);
  assert(users++ < 2);
}
