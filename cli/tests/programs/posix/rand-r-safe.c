// expect: TRUE
#include <stdlib.h>
int main(void) {
  unsigned seed = 1;
  int faces[6] = {0};
  return ++faces[rand_r(&seed) % 6];
}
