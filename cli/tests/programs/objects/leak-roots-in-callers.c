// expect: TRUE
// run: --checks default,leaks
#include <stdlib.h>
int __VERIFIER_nondet_int(void);
static void die(void) { exit(1); }
int main(void) {
  char *p = malloc(4);
  if (!p) die();
  char *q = malloc(4);
  if (!q || __VERIFIER_nondet_int() == 7) die();
  free(p);
  free(q);
}
