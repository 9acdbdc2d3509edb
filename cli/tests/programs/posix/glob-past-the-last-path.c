// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [null-dereference]
// The element after the last path is a null pointer.
#include <glob.h>
#include <stdio.h>
int main(void) {
  glob_t found;
  if (glob("*.c", GLOB_BRACE, NULL, &found)) return 1;
  if (found.gl_pathc == 1000) return *found.gl_pathv[1000];
}
