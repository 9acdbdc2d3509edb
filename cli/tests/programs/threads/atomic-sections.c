// expect: TRUE
#include <assert.h>
#include <pthread.h>

void __VERIFIER_atomic_begin(void), __VERIFIER_atomic_end(void);
static int count;
static void __VERIFIER_atomic_add(void) { count++; }
static void *work(void *argument) {
  __VERIFIER_atomic_add();
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  __VERIFIER_atomic_begin();
  count++;
  __VERIFIER_atomic_end();
  pthread_join(id, 0);
  assert(count == 2);
}
