// expect: FALSE
// ASan: stack-buffer-overflow for an argument of 8 characters or more.
#include <stdio.h>
#include <string.h>
int main(int argc, char **argv) {
  char name[8];
  setvbuf(stdout, NULL, _IOLBF, 0);
  if (argc < 2) return 1;
  strcpy(name, argv[1]);
  return name[0];
}
