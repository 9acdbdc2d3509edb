// expect: TRUE
// run: --checks memory,leaks
#include <stdio.h>
int main(void) {
  FILE *f = fopen("x", "r");
  if (!f) return 0;
  fgetc(f);
  fclose(f);
  f = fopen("y", "r");
  if (f) fclose(f);
}
