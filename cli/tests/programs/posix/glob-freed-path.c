// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [use-after-free] `*path`
// The paths end with their vector.
#include <glob.h>
#include <stdio.h>
int main(void) {
  glob_t found;
  if (glob("*.c", GLOB_BRACE, NULL, &found)) return 1;
  if (found.gl_pathc < 1000) return 0;
  char *path = found.gl_pathv[0];
  globfree(&found);
  return *path;
}
