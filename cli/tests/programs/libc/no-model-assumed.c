// expect: TRUE
// run: --64
// output: Assumed: 'sync' of the C library
#include <unistd.h>
void reach_error(void);
int main(void) {
  int x = 1;
  sync();
  if (!x) reach_error();
}
