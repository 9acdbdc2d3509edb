// expect: UNKNOWN
// run: --preset bmc-sat
// output: cannot be executed
// The new object may have the address of the old one.
void reach_error(void);
#include <stdio.h>
int main(void) {
  FILE *first = fopen("a", "r");
  if (!first) return 0;
  unsigned long old = (unsigned long)first;
  fclose(first);
  if ((unsigned long)fopen("a", "r") == old) reach_error();
}
