// expect: FALSE
// output: use-after-free
// The handler loads nothing from the buffer, but it depends on its lifetime.
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

static char *volatile message;
static void report(int number) {
  if (message) write(2, message, 4);
  _exit(1);
}

int main(void) {
  message = calloc(4, 1);
  signal(SIGINT, report);
  free(message);
  message = 0;
}
