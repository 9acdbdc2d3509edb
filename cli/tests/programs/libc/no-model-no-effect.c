// expect: TRUE
// run: --64
// no-output: Assumed:
#include <unistd.h>
void reach_error(void);
int main(void) {
  int x = 1;
  sync();
  if (!x) reach_error();
}
