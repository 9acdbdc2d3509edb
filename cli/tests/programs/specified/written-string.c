// expect: TRUE
// run: --64 --preset absint
#include <stdio.h>
#include <string.h>
#include <unistd.h>
int main(void) {
  char name[32], copy[32];
  if (getlogin_r(name, sizeof name)) return 1;
  strcpy(copy, name);
  return puts(copy);
}
