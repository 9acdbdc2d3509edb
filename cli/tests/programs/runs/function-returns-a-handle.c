// expect: TRUE
// run: --64 --function create --checks leaks --lcov /dev/null --steplimit 200M
// The caller owns the block, although the result is a number.
#include <stdlib.h>

long create(int value) {
  int *block = malloc(sizeof *block);
  if (block) *block = value;
  return (long)block;
}
