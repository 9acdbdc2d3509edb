// expect: TRUE
// run: --64 --checks default,leaks
#include <stdlib.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  char *p = malloc(8);
  if (!p) exit(1);
  p[0] = 1;
  if (__VERIFIER_nondet_int()) exit(2);
  free(p);
  return 0;
}
