// expect: UNKNOWN
// output: possible assertion failure
// output: returns 7000000
// No process has this number. The value gets to the test through a copy of its bytes.
#include <assert.h>
#include <string.h>
#include <unistd.h>

int main(void) {
  int first[2] = {0, getpgrp()}, second[2];
  memcpy(second, first, sizeof first);
  assert(second[1] != 7000000);
}
