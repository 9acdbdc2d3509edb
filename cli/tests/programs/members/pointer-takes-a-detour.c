// expect: FALSE
// run: --64 --steplimit 3G
// output: 8 violations
// A pointer keeps the bounds of its member array through the library, a union, and GNU's expressions.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
struct user { int id; char name[8], city[16]; int age; } users[2];
static char *beyond = users[0].name + 12;
static char **literal = (char *[]){users[0].name, users[1].name};
int main(void) {
  union { int *number; char *text; void *any; } option = {.text = users[0].name};
  char *name = users[0].name, *none = NULL, **old = malloc(sizeof *old), **grown;
  if (!old) return 1;
  *old = name;
  switch (getchar()) {
  case 'a': *beyond = 0; break;
  case 'b': literal[0][8] = 0; break;
  case 'c': ((char *)option.any)[8] = 0; break;
  case 'd': if ((grown = realloc(old, 2 * sizeof *old))) grown[0][8] = 0; break;
  case 'e': (none ?: name)[8] = 0; break;
  case 'f': ({ name; })[8] = 0; break;
  case 'g': (&*name)[8] = 0; break;
  default: strcpy(name, "a")[8] = 0;
  }
}
