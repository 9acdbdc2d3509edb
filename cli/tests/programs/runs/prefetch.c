// expect: FALSE
// run: --sample p --steplimit 1G
// output: To reproduce it, run your build
// A run goes on after a prefetch, which has no result.
#include <stdio.h>

int main(int argc, char **argv) {
  __builtin_prefetch(argv, 0, 3);
  return 1 / (getchar() - 7);
}
