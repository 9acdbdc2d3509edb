// expect: FALSE
// output: out-of-bounds-write
#include <stdlib.h>
#include <string.h>
int main(void) {
  char copy[4];
  const char *value = getenv("X");
  if (value && strlen(value) <= sizeof copy) strcpy(copy, value);
}
