// expect: TRUE
// run: --checks assertions,memory,overflow,division,shift,data-race,deadlock
// The handler ends the process by its own signal. For the stack, that is a recursion without a known bound.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t is_cleaned_up;
static void clean_up(int number) {
  is_cleaned_up = 1;
  signal(number, SIG_DFL);
  raise(number);
}

int main(void) {
  signal(SIGTERM, clean_up);
  assert(!is_cleaned_up);
}
