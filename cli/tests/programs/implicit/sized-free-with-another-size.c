// expect: FALSE
// output: precondition
#include <stdlib.h>

void free_sized(void *, size_t);
int main(void) {
  free_sized(malloc(8), 4);
}
