// expect: FALSE
// run: --32
#include <stdlib.h>
#include <stdint.h>
extern void reach_error(void);
int main(void) {
  if ((uintptr_t)aligned_alloc(64, 64) % 64 == 0) reach_error();
}
