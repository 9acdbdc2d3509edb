// expect: FALSE
// run: --stop-on-fail
// output: use-after-free
// The first of six buffers is gone when its stream is closed.
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  FILE *files[6];
  char *buffers[6];
  for (int i = 0; i < 6; i++) {
    files[i] = fopen("output", "w");
    buffers[i] = malloc(16);
    if (!files[i] || !buffers[i]) _Exit(1);
    if (setvbuf(files[i], buffers[i], _IOFBF, 16)) _Exit(1);
  }
  free(buffers[0]);
  return fclose(files[0]);
}
