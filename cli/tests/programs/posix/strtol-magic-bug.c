// expect: FALSE
// run: --stop-on-fail
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  char line[32];
  if (!fgets(line, sizeof line, stdin)) return 1;
  long stamp = strtol(line, 0, 10);
  if (stamp < 0) return 1;
  return 1000 / (stamp - 1735689611);
}
