// expect: TRUE
// run: --checks default,leaks
#include <stdio.h>
#include <stdlib.h>
static char *make(void) {
  char *block = malloc(1);
  for (int block = 1; block;)
    if (getchar() == EOF) block = 0;
  return block;
}
int main(void) {
  struct { char *key, *value; } pair = {make(), make()};
  free(pair.key);
  free(pair.value);
}
