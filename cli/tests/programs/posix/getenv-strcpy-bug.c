// expect: FALSE
#include <stdlib.h>
#include <string.h>
int main(void) {
  char shell[8];
  const char *value = getenv("SHELL");
  if (!value) return 1;
  strcpy(shell, value);
  return shell[0];
}
