// expect: TRUE
// run: --preset absint
#include <stdlib.h>
#include <string.h>
int main(void) {
  char copy[100];
  const char *value = getenv("X");
  if (value && strlen(value) < sizeof copy) strcpy(copy, value);
}
