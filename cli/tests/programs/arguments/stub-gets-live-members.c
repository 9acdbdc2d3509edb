// expect: TRUE
// run: --checks default,uninitialized
#include <stdlib.h>

struct slice { char *start, *end, *unset; union { long number; char *name; } key; };
void show(struct slice);

int main(int argc, char **argv) {
  struct slice slice;
  if (!(slice.start = malloc(4))) return 1;
  slice.end = slice.start + 4;
  slice.key.number = argc;
  show(slice);
  free(slice.start);
}
