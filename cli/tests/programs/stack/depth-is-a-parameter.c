// expect: TRUE
// run: --verbose
// output: proved [stack-overflow] `value(depth + 1)`
#include <stdio.h>

static int value(int depth);

static int list(int depth) {
  while (getchar() == ',')
    if (!value(depth + 1)) return 0;
  return 1;
}

static int value(int depth) {
  if (depth > 500) return 0;
  return getchar() == '[' ? list(depth) : 1;
}

int main(void) { return value(0); }
