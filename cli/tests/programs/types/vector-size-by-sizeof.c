// expect: TRUE
// run: --64
#include <assert.h>
#include <stdio.h>
typedef int lanes __attribute__((vector_size(4 * sizeof(int))));
union pixel { lanes all; int part[4]; };
struct pair { char tag; short __attribute__((vector_size(sizeof(short) * 2))) both; };

int main(void) {
  union pixel pixel;
  pixel.part[getchar() & 3] = 1;
  assert(sizeof pixel == 16 && _Alignof(lanes) == 16 && sizeof(struct pair) == 8);
}
