// expect: UNKNOWN
// run: --steplimit 300M
// output: [deadlock] `read
// output: that only this thread can use
#include <unistd.h>

int main(void) {
  int ends[2];
  char byte;
  if (pipe(ends)) return 1;
  return read(ends[0], &byte, 1) < 0;
}
