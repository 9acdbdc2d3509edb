// expect: UNKNOWN
// run: --confirm
// output: Not confirmed by execution: no sanitizer reports it
#include <unistd.h>

int main(void) {
  if (getpgrp() != 7000000) return 0;
  int *nothing = 0;
  return *nothing;
}
