// expect: FALSE
// output: error[stack-overflow]
#include <stdio.h>

static int level(int depth) {
  char line[16384];
  if (depth > 1000 || !fgets(line, sizeof line, stdin)) return 0;
  return level(depth + 1) | line[0];
}

int main(void) { return level(0); }
