// expect: FALSE
// run: --64 --confirm --self-check
// output: Confirmed:
// output: the allocation fails
#include <stdlib.h>
extern void reach_error(void);
int main(void) {
  if (malloc(100) == NULL) reach_error();
}
