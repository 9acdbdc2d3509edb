// expect: FALSE
// run: --stop-on-fail
// output: Found by: fuzzing
// No comparison has an operand that occurs in the input.
#include <stdio.h>
int main(void) {
  unsigned number;
  if (fread(&number, sizeof number, 1, stdin) != 1) return 0;
  return 1000 / (number * 2654435761u - 12345);
}
