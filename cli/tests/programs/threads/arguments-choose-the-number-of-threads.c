// expect: TRUE
// run: --checks data-race
// output: Found by: abstract interpretation
#include <pthread.h>
#include <stdlib.h>

static int count;

static void *work(void *unused) { return count ? unused : 0; }

int main(int argc, char **argv) {
  count = argc > 1 ? atoi(argv[1]) : 2;
  pthread_t id;
  for (int i = 0; i < count; i++) pthread_create(&id, 0, work, 0);
}
