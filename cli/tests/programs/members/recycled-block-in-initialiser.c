// expect: UNKNOWN
// run: --64 --sample=program
// output: a union may hold a pointer to another structure
// The program is correct, so no run may fail. The memory domain does not order the two stores, and leaves the use open.
#include <stdlib.h>
struct text { long length, size, hash; };
struct item { struct item *next; long weight; };
struct value { int kind; union { struct text *text; struct item *list; } as; } values[2];
// The block was a text, and is now an item whose first member is not yet set.
int main(int argc, char **argv) {
  struct value *value = &values[argc & 1];
  void *block = malloc(32);
  if (!block) return 0;
  value->as.text = block;
  value->as.text->length = 7;
  struct item *item = block;
  item->weight = 1;
  *value = (struct value){1, {.list = item}};
  return value->as.list->weight > 1;
}
