// expect: FALSE
// output: out-of-bounds-write
#include <string.h>

void *memset_explicit(void *, int, size_t);
int main(void) {
  char key[16];
  memset_explicit(key, 0, 32);
}
