// expect: UNKNOWN
// run: --no-test-cases --steplimit 300M --verbose
// output: [use-after-free] `*block`
// no-output: proved [use-after-free] `*block`
// The address leaves the program as bytes, and comes back as a number.
#include <stdlib.h>
#include <unistd.h>

int main(void) {
  int ends[2], *block = calloc(1, sizeof *block);
  if (!block || pipe(ends)) return 1;
  int *sent = block, *received;
  if (write(ends[1], &sent, sizeof sent) != sizeof sent) return 1;
  if (read(ends[0], &received, sizeof received) == sizeof received) free(received);
  return *block;
}
