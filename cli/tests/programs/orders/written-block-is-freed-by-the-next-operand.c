// expect: UNKNOWN
// run: --64 --steplimit 100M
// output: [use-after-free]
// gcc calls `release` first. The model of `fwrite` only tests the block, and loads nothing from it.
#include <stdio.h>
#include <stdlib.h>
static int use(int a, int b) { return a ^ b; }
static int release(char *block) {
  free(block);
  return 0;
}
int main(void) {
  char *block = calloc(1, 4);
  return block ? use(fwrite(block, 1, 4, stdout), release(block)) : 1;
}
