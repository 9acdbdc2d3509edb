// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: result of 'towupper'
#include <wctype.h>
void reach_error(void);
int main(void) {
  if (towupper('a') != 'A') reach_error();
}
