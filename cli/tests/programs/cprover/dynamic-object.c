// expect: TRUE
// no-output: Warning
#include <stdlib.h>
int global;
int main(void) {
  int local, *some = malloc(4), *empty = malloc(0), *none = 0;
  __CPROVER_assume(some && empty);
  __CPROVER_assert(__CPROVER_DYNAMIC_OBJECT(some) && __CPROVER_DYNAMIC_OBJECT(empty), "heap");
  __CPROVER_assert(!__CPROVER_DYNAMIC_OBJECT(&local) && !__CPROVER_DYNAMIC_OBJECT(&global), "others");
  __CPROVER_assert(!__CPROVER_DYNAMIC_OBJECT(none), "null");
}
