// expect: UNKNOWN
// run: --64 --preset absint
// output: 1 open
// output: [other-variant] `slot->as.number`
// The store fails its own check if the pointer was stored as a name. So it changes no name.
#include <stdio.h>
#include <stdlib.h>
struct number { long value, scale; };
struct name { const char *text; };
struct slot { int unused; union { struct number *number; struct name *name; } as; } slots[256];
int main(void) {
  struct number *number = malloc(sizeof *number);
  struct name *name = malloc(sizeof *name);
  if (!number || !name) return 1;
  name->text = "name";
  for (int c; (c = getchar()) != EOF;) {
    struct slot *slot = &slots[c];
    if (getchar()) slot->as.number = number;
    if (getchar()) slot->as.name = name;
    if (getchar()) slot->as.number->value = c << 20;
    puts(name->text);
  }
}
