// expect: UNKNOWN
// output: [unbounded-stack]
#include <sys/resource.h>

static int work(void) {
  char cells[9 << 20];
  return cells[0] = 0;
}

int main(void) {
  struct rlimit limit = {64 << 20, RLIM_INFINITY};
  return setrlimit(RLIMIT_STACK, &limit) ? 1 : work();
}
