// expect: TRUE
// The storage unit of the bit-field includes the character.
#include <assert.h>
#include <pthread.h>

static struct { char tag; unsigned count : 12; } item;
static void *work(void *argument) {
  item.count = 1;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  item.tag = 1;
  pthread_join(id, 0);
  assert(item.tag == 1 && item.count == 1);
}
