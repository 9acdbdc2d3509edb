// expect: FALSE
// output: the divisor is zero
// The path depends on the results, but each path gets to the division.
#include <time.h>
#include <unistd.h>

static int notes[2];
static int count(int value) { return notes[value]++; }

int main(void) {
  if (clock() == -1) count(0);
  if (sysconf(_SC_PAGESIZE) > 4096) count(1);
  return 100 / (notes[0] - notes[0]);
}
