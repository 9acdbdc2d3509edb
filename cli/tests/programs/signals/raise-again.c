// expect: TRUE
// The handler ends the process by its own signal.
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
