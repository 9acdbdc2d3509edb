// expect: UNKNOWN
// run: --confirm --steplimit 300M
// output: whether a clock misses the time of a sleep
#include <time.h>
#include <unistd.h>

int main(void) {
  struct timespec start, end;
  clock_gettime(CLOCK_MONOTONIC, &start);
  sleep(1);
  clock_gettime(CLOCK_MONOTONIC, &end);
  return 100 / (end.tv_sec - start.tv_sec) > 100;
}
