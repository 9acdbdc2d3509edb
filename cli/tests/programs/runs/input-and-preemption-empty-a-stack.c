// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: ./program --twice
// output: It needs a particular schedule
// output: is preempted at
#include <pthread.h>
#include <string.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int items[1], count = 1;
static void *pop(void *unused) {
  pthread_mutex_lock(&lock);
  int is_empty = count == 0;
  pthread_mutex_unlock(&lock);
  pthread_mutex_lock(&lock);
  if (!is_empty) items[--count] = 0;
  pthread_mutex_unlock(&lock);
  return unused;
}
int main(int argc, char **argv) {
  pthread_t worker;
  if (pthread_create(&worker, 0, pop, 0)) return 1;
  if (argc == 2 && strcmp(argv[1], "--twice") == 0) pop(0);
  return pthread_join(worker, 0);
}
