// expect: TRUE
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int main(void) {
  char here[64], copy[64], resolved[PATH_MAX];
  if (getcwd(here, sizeof here)) strcpy(copy, here);
  if (realpath("file", resolved)) resolved[strlen(resolved) - 1] = 0;
  char *path = getcwd(NULL, 0);
  if (path) path[strlen(path) - 1] = 0;
  free(path);
}
