// expect: TRUE
// output: may arrive at any time
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t stop;
static void on_interrupt(int number) { stop = number; }

int main(void) {
  int squares[4] = {0};
  signal(SIGPIPE, SIG_IGN);
  signal(SIGINT, on_interrupt);
  for (int i = 0; i < 4 && !stop; i++) squares[i] = i * i;
  return squares[0];
}
