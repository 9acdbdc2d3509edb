// expect: TRUE
// run: -ffast-math
// run: -Ofast
#include <math.h>
float input(void);
int main(void) {
  int counts[2] = {0};
  counts[sqrtf(input() * 3) > 1] = 1;
  return counts[0];
}
