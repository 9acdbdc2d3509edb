// expect: TRUE
// no-output: vacuous
#include <stdlib.h>
int main(void) {
  size_t n;
  char *p = malloc(n), other;
  __CPROVER_assume(p && n > 1);
  __CPROVER_assert(__CPROVER_w_ok(p, n) && !__CPROVER_r_ok(p + 1, n), "size");
  __CPROVER_assert(__CPROVER_same_object(p, p + 1) && !__CPROVER_same_object(p, &other), "object");
  __CPROVER_assert(__CPROVER_POINTER_OFFSET(p + 1) == 1 && __CPROVER_OBJECT_SIZE(p) == n, "offset");
  free(p);
  __CPROVER_assert(!__CPROVER_r_ok(p, 1), "lifetime");
}
