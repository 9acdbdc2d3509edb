// expect: FALSE
// output: use-after-scope
// Nothing reads what the handler stores.
#include <signal.h>

static int *volatile target;
static void mark(int number) {
  if (target) *target = 1;
}

int main(void) {
  signal(SIGINT, mark);
  {
    int local;
    target = &local;
  }
  target = 0;
}
