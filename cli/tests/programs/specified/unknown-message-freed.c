// expect: UNKNOWN
// run: --preset bmc-sat
// output: unknown-message-freed.c:9
// glibc frees the message for an unknown number when it makes the next.
#include <string.h>

int main(void) {
  const char *first = strerror(1000);
  strerror(1001);
  return first[0];
}
