// expect: UNKNOWN
// run: --checks assertions --preset bmc-sat
// output: possible assertion failure
// The character has no encoding in the locale "C".
#include <assert.h>
#include <stdio.h>
int main(void) {
  char text[8];
  assert(sprintf(text, "%ls", L"\xe4") >= 0);
}
