// expect: FALSE
// output: division by zero
// Both readings may lie in one second.
#include <time.h>
#include <unistd.h>

int main(void) {
  time_t start = time(0);
  usleep(1000);
  return 100 / (time(0) - start) > 100;
}
