// expect: UNKNOWN
// output: call of 'limit', which has no body
#include "project.h"
static int two(void) { return 2; }
int main(void) {
  int (*const choices[])(void) = {two, limit};
  return choices[nondet_int() & 1]();
}
