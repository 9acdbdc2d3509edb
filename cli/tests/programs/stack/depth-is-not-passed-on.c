// expect: FALSE
// output: error[stack-overflow]
#include <stdio.h>

static int value(int depth) {
  if (depth > 500) return 0;
  int c = getchar();
  if (c == '[') return value(depth + 1) ^ 1;
  if (c == '-') return value(depth) ^ 1;
  return 1;
}

int main(void) { return value(0); }
