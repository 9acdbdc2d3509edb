// expect: TRUE
// run: -std=c99 -D_POSIX_C_SOURCE=200809L
// In a strict mode, glibc's `getopt` stops at the first operand.
#include <assert.h>
#include <unistd.h>
int main(void) {
  char *arguments[] = {"tool", "file", "-v", 0};
  assert(getopt(3, arguments, "v") == -1);
}
