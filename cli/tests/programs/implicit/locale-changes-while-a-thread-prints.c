// expect: FALSE
// output: data race
#include <locale.h>
#include <pthread.h>
#include <stdio.h>

static void *work(void *unused) {
  printf("%f\n", 1.5);
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  setlocale(LC_ALL, "");
  return pthread_join(worker, 0);
}
