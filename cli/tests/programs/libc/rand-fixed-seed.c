// expect: FALSE
// output: may need another generator
#include <stdlib.h>
int main(void) {
  int faces[6] = {0};
  srand(7);
  return faces[rand() % 7];
}
