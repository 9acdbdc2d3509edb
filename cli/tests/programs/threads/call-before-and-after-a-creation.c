// expect: FALSE
// output: data-race
// One unit serves both calls of `update`, and only the second call races.
#include <pthread.h>
static unsigned total;
static void *idle(void *unused) { return 0; }
static void *reset(void *unused) {
  total = 0;
  return 0;
}
static void update(void) {
  for (int row = 0; row < 3; row++) {
    volatile unsigned hash = row;
    for (int round = 0; round < 9; round++) {
      hash = hash * 3 + 1;
      if (hash & 4) hash ^= 5;
      if (hash & 8) hash += 7;
      hash = hash * hash;
      hash = hash / 3;
    }
  }
  total = 2;
}
int main(void) {
  pthread_t first, second;
  if (pthread_create(&first, 0, idle, 0)) return 1;
  update();
  if (pthread_create(&second, 0, reset, 0)) return 1;
  update();
}
