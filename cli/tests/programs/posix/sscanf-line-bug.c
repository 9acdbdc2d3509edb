// expect: FALSE
#include <stdio.h>
int main(void) {
  char line[32], key[8];
  int value;
  if (fgets(line, sizeof line, stdin) && sscanf(line, "%8[a-z]=%d", key, &value) == 2) return value > 0;
}
