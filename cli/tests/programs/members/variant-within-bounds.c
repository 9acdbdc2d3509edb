// expect: UNKNOWN
// run: --64 --preset absint
// output: [other-variant]
// The points-to analysis proves that the store lies within its block. The assertion fails after it.
#include <assert.h>
#include <stdlib.h>
struct text { long length, size, hash; };
struct item { struct item *next; long weight; };
struct value { int kind; union { struct text *text; struct item *list; } as; } values[2];
int main(int argc, char **argv) {
  struct text *text = calloc(1, sizeof *text);
  if (!text) return 0;
  struct value *value = &values[argc & 1];
  value->as.text = text;
  value->as.list->weight = 1;
  assert(text->size == 0);
}
