// expect: UNKNOWN
// run: --apply-loop-contracts --checks default
// output: closing of a stream
#include <stdio.h>
int main(void) {
  FILE *file = fopen("a", "r");
  for (int i = 0; file && i < 2; i++) __CPROVER_loop_invariant(i >= 0) fclose(file);
}
