// expect: FALSE
#include <stdlib.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  return div(1, __VERIFIER_nondet_int()).rem;
}
