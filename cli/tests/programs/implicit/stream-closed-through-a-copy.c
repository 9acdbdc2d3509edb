// expect: TRUE
// run: --64
// no-output: has not been closed through a copy of its pointer
#include <stdio.h>
int main(void) {
  FILE *out = stdout;
  puts("done");
  return fclose(out);
}
