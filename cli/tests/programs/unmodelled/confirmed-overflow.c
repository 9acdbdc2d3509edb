// expect: FALSE
// run: --no-test-cases --confirm
// output: with the real library functions, the program triggers
// output: FALSE. Property violation (out-of-bounds-write)
#include <stdlib.h>
#include <unistd.h>

int main(void) {
  if (sysconf(_SC_PAGESIZE) < 0) return 1;
  char *buffer = malloc(4);
  if (!buffer) return 1;
  buffer[4] = 0;
  free(buffer);
}
