// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: nothing orders a read by the main thread and a write by thread 1
// output: the other access
// output: ./program --progress
#include <pthread.h>
#include <stdio.h>
#include <string.h>
static char status[8];
static void *work(void *unused) { return strcpy(status, "done"); }
int main(int argc, char **argv) {
  pthread_t worker;
  if (pthread_create(&worker, 0, work, 0)) return 1;
  if (argc == 2 && strcmp(argv[1], "--progress") == 0) putchar(status[0]);
  return pthread_join(worker, 0);
}
