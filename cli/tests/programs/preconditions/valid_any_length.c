// expect: TRUE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  int n = __VERIFIER_nondet_int();
  if (n < 1) return 0;
  char *p = malloc(n), *q = malloc(n);
  if (!p || !q) return 0;
  memset(p, 1, n);
  memcpy(q, p, n);
  fread(p, 1, n, stdin);
  fgets(q, n, stdin);
}
