// expect: FALSE
// run: --64 --confirm --no-malloc-may-fail
// output: Confirmed:
#include <stdlib.h>
#include <stdint.h>
extern void reach_error(void);
int main(void) {
  void *p = malloc(SIZE_MAX);
  if (p == NULL) reach_error();
}
