// expect: TRUE
#include <assert.h>
#include <time.h>
int main(void) {
  struct timespec start, end;
  clock_gettime(CLOCK_MONOTONIC, &start);
  clock_gettime(CLOCK_MONOTONIC, &end);
  assert(start.tv_sec <= end.tv_sec);
  return end.tv_sec * 1000000000 + end.tv_nsec == 0;
}
