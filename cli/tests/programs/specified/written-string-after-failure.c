// expect: UNKNOWN
// run: --64 --preset absint
// output: [out-of-bounds-read]
#include <stdio.h>
#include <unistd.h>
int main(void) {
  char name[32] = "";
  getlogin_r(name, sizeof name);
  return puts(name);
}
