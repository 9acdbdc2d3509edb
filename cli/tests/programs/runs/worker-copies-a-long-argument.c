// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: It needs no particular schedule
// no-output: Schedule:
#include <pthread.h>
#include <stdio.h>
static void *greet(void *name) {
  char text[24];
  sprintf(text, "hello, %s", (char *)name);
  return 0;
}
int main(int argc, char **argv) {
  pthread_t worker;
  return argc < 2 || pthread_create(&worker, 0, greet, argv[1]) || pthread_join(worker, 0);
}
