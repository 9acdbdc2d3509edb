// expect: UNKNOWN
// run: --preset bmc
// output: a pipe yields
#include <assert.h>
#include <unistd.h>
int main(void) {
  int ends[2];
  char byte;
  if (pipe(ends) || ends[0] > 100 || ends[1] > 100) return 0;
  if (write(ends[1], "x", 1) == 1 && read(ends[0], &byte, 1) == 1) assert(byte == 'x');
}
