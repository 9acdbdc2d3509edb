// expect: FALSE
#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <unistd.h>

static void complain(int number) { write(-1, "x", 1); }

int main(void) {
  signal(SIGUSR1, complain);
  errno = 0;
  raise(SIGUSR1);
  assert(errno != EBADF);
}
