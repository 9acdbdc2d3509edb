// expect: UNKNOWN
// run: --apply-loop-contracts --checks default,leaks
// output: leak check of an allocation
#include <stdlib.h>
int main(void) {
  for (int i = 0; i < 2; i++) __CPROVER_loop_invariant(i >= 0) malloc(4);
}
