// expect: FALSE
// run: --64 --confirm --no-malloc-may-fail
// output: Confirmed:
#include <stdlib.h>
#include <stdint.h>
extern void reach_error(void);
int main(void) {
  size_t n = SIZE_MAX / 8 + 2;
  void *p = calloc(n, 8);
  if (p == NULL) reach_error();
}
