// expect: TRUE
#include <stdlib.h>
#include <string.h>
int main(void) {
  char home[100];
  if (getenv("HOME") && getenv("USER") && strlen(getenv("HOME")) < sizeof home) strcpy(home, getenv("HOME"));
}
