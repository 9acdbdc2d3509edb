// expect: TRUE
// run: --64
// The ghost variables for the bounds of a returned pointer do not keep the schedules from being explored.
#include <assert.h>
#include <pthread.h>
struct user { int id; char name[8]; int age; } user;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int length;
static char *name_of(struct user *who) { return who->name; }
static void *append(void *unused) {
  pthread_mutex_lock(&lock);
  name_of(&user)[length++] = 'a';
  pthread_mutex_unlock(&lock);
  return unused;
}
int main(void) {
  pthread_t other;
  if (pthread_create(&other, 0, append, 0)) return 0;
  append(0);
  pthread_join(other, 0);
  assert(length == 2);
}
