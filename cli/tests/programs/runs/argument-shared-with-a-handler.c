// expect: FALSE
// run: --sample p --steplimit 2G
// no-output: has both a proof
// The buffer has a check of its own beside that of the call, since a handler may access the buffer.
#include <signal.h>
#include <string.h>

static char name[8];
static void on_interrupt(int number) { name[0] = 0; }

int main(int argc, char **argv) {
  signal(SIGINT, on_interrupt);
  if (argc > 1) strcpy(name, argv[1]);
  return name[1];
}
