// expect: FALSE
#include <ctype.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  return isalpha(__VERIFIER_nondet_int());
}
