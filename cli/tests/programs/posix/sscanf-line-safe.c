// expect: TRUE
#include <stdio.h>
int main(void) {
  char line[80], key[8];
  int value;
  float scale;
  while (fgets(line, sizeof line, stdin))
    if (sscanf(line, "%7s %d %f", key, &value, &scale) == 3) puts(key);
}
