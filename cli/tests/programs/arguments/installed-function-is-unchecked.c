// expect: UNKNOWN
// run: --isystem include --verbose --steplimit 100M
// output: [unchecked-call] `gauge_name
// output: proved [out-of-bounds-read]
// no-output: makes no invalid access
#include <gauge.h>
int main(void) {
  char name[4];
  gauge_name(name, 8);
  return name[name[0] & 3];
}
