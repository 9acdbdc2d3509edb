// expect: TRUE
// run: 
// run: --checks memory,leaks,uninitialized
#include <ctype.h>
#include <string.h>
int main(void) {
  char a[3] = "abc";
  char b[8] = "abc";
  memcpy(b + 4, b, 4);
  memmove(b + 1, b, 4);
  strncpy(b, a, 3);
  strcpy(b, "a");
  strncat(b, a, 3);
  strcat(b, "xyz");
  free(strdup(b));
  return isalpha(b[0]);
}
