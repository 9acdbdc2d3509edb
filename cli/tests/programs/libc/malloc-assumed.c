// expect: TRUE
// run: --64 --no-malloc-may-fail
// run: --64 --spec ../unreach-call.prp
// output: Assumed: allocation
#include <stdlib.h>
void reach_error(void);
int main(void) {
  if (!malloc(100)) reach_error();
}
