// expect: UNKNOWN
// output: call of 'fatal', which has no body
#include "project.h"
int main(void) {
  if (nondet_int()) fatal("no");
}
