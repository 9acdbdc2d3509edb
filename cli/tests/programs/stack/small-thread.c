// expect: FALSE
// run: --confirm
// output: error[stack-overflow]
#include <pthread.h>
#include <string.h>

static void *work(void *argument) {
  char cells[1 << 20];
  memset(cells, 0, sizeof cells);
  return cells[0] ? argument : 0;
}

int main(void) {
  pthread_t thread;
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, 256 << 10);
  if (pthread_create(&thread, &attributes, work, 0) == 0) pthread_join(thread, 0);
}
