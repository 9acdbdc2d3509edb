// expect: FALSE
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  char line[20];
  float data = 1;
  if (fgets(line, sizeof line, stdin)) data = (float)atof(line);
  printf("%d\n", (int)(100.0 / data));
}
