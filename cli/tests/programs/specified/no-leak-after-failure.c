// expect: TRUE
// run: --64 --checks memory,leaks
#define _GNU_SOURCE
#include <stdlib.h>
int main(void) {
  char *path = canonicalize_file_name(".");
  if (!path) return 1;
  free(path);
}
