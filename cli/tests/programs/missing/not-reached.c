// expect: TRUE
#include "project.h"
int main(void) {
  int index = nondet_int() & 3;
  if (index > 3) die("impossible");
}
