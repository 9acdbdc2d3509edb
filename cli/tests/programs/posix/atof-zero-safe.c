// expect: TRUE
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  char line[20];
  float data = 1;
  if (fgets(line, sizeof line, stdin)) data = (float)atof(line);
  if (fabs(data) > 0.000001) printf("%d\n", (int)(100.0 / data));
}
