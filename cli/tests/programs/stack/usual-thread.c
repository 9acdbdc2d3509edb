// expect: TRUE
#include <pthread.h>

static void *work(void *argument) {
  char cells[5 << 20];
  return (cells[0] = 0) ? argument : 0;
}

int main(void) {
  char cells[5 << 20];
  pthread_t thread;
  if (pthread_create(&thread, 0, work, 0) == 0) pthread_join(thread, 0);
  return cells[0] = 0;
}
