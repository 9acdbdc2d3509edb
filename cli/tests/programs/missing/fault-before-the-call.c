// expect: FALSE
// output: division-by-zero
#include "project.h"
int main(void) {
  int share = 100 / nondet_int();
  return share < limit();
}
