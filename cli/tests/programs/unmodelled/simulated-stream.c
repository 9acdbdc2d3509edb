// expect: UNKNOWN
// run: --confirm
// output: the harness simulates the input functions
// The assertion holds. It would fail if a stub returned EOF and the real stream knew nothing of it.
#include <assert.h>
#include <stdio.h>

int main(void) {
  if (getchar() == EOF) assert(feof(stdin) || ferror(stdin));
}
