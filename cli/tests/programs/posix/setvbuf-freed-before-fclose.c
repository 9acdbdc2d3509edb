// expect: FALSE
// output: use-after-free
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  FILE *file = fopen("output", "w");
  char *buffer = malloc(256);
  if (!file || !buffer) return 1;
  setvbuf(file, buffer, _IOFBF, 256);
  fputs("text", file);
  free(buffer);
  return fclose(file);
}
