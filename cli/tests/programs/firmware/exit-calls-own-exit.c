// expect: UNKNOWN
// run: --target arm-none-eabi
// output: may call the program's '_exit'
// output: blocked [assertion]
#include <assert.h>
#include <stdlib.h>
void _exit(int status) {
  assert(status == 0);
  for (;;) {}
}
int main(void) { exit(1); }
