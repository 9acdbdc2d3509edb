// expect: FALSE
// output: out-of-bounds-read
// The program never sees the writes of a handler that ends the process, but that handler sees its writes.
#include <signal.h>
#include <unistd.h>

static volatile int position, codes[2];
static int code(void) { return codes[position]; }
static void quit(int number) { _exit(code()); }

int main(void) {
  signal(SIGINT, quit);
  position = 2;
  position = 0;
}
