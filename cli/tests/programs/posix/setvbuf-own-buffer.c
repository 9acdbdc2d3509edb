// expect: TRUE
#include <stdio.h>
#include <stdlib.h>
static char buffer[1024];
int main(void) {
  setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
  FILE *file = fopen("input", "r");
  if (!file) return 1;
  char *own = malloc(BUFSIZ);
  setbuf(file, own);
  int c = getc(file);
  fclose(file);
  free(own);
  printf("%d\n", c);
  return 0;
}
