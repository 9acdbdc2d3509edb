// expect: TRUE
// run: --64 --preset absint
// Each cursor stays terminated when zeros are stored, and a matched prefix can be skipped.
#include <stdio.h>
#include <string.h>
#include <strings.h>
int main(void) {
  char header[200];
  if (!fgets(header, sizeof header, stdin)) return 1;
  char *field = strstr(header, ": "), *stop;
  if (!field) return 1;
  *field = 0;
  field += 2;
  if (!strncasecmp(field, "basic ", 6)) field += 6;
  for (stop = field; *stop && *stop != ';'; stop++) {}
  *stop = 0;
  printf("%s %s\n", header, field);
}
