// expect: TRUE
// The library may initialise its read-only strings, also where a handler reads others.
#include <signal.h>
#include <string.h>

static const char *volatile message = "";
static volatile char initial;
static void handle(int number) { initial = *message; }
int main(void) {
  signal(SIGINT, handle);
  message = strerror(2);
  message = strsignal(2);
}
