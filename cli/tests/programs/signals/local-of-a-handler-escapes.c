// expect: FALSE
// output: use-after-scope
#include <signal.h>

static int *volatile kept;

static void remember(int number) {
  int local = number;
  kept = &local;
}

int main(void) {
  signal(SIGINT, remember);
  raise(SIGINT);
  return kept ? *kept : 0;
}
