// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <ctype.h>
extern void reach_error(void);
int main(void) {
  if ((isalpha)('a') != 1) reach_error();
}
