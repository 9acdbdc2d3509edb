// expect: TRUE
// run: --checks default,leaks
// The library still points to both blocks.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  char *setting = strdup("A=b");
  if (setting) putenv(setting);
  setbuffer(stdout, malloc(8), 8);
}
