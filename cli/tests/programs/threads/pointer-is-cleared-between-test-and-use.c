// expect: FALSE
// run: --checks assertions --confirm
// output: the program reaches the error
// The native run must switch between two reads in one expression.
#include <assert.h>
#include <pthread.h>

static struct { const char *name; } settings = {"a"}, *current = &settings;
static void *clear(void *argument) {
  current->name = 0;
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, clear, 0);
  assert(!current->name || current->name);
  pthread_join(id, 0);
}
