// expect: UNKNOWN
// output: call of 'worker', which has no body
#include <pthread.h>
#include "project.h"
int main(void) {
  pthread_t thread;
  if (pthread_create(&thread, 0, worker, 0) == 0) pthread_join(thread, 0);
}
