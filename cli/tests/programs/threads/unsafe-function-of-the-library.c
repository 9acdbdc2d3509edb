// expect: FALSE
// run: --stop-on-fail
// output: error[data-race]
// `strtok` keeps its position in one static object.
#include <pthread.h>
#include <string.h>

static void *work(void *argument) {
  char text[] = "a b";
  strtok(text, " ");
  return argument;
}
int main(void) {
  pthread_t id;
  pthread_create(&id, 0, work, 0);
  work(0);
  pthread_join(id, 0);
}
