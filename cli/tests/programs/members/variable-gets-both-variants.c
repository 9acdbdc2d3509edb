// expect: TRUE
// run: --64 --sample=program
#include <stdlib.h>
struct text { long length, size, hash; };
struct item { struct item *next; long weight; };
struct value { int kind; union { struct text *text; struct item *list; } as; } values[2];
// A header has the size of an item, but the pointer to it comes from the other member.
struct header { long length, size; };
static void *payload(struct value *value) {
  if (value->kind == 0) return value->as.text;
  return value->as.list;
}
int main(int argc, char **argv) {
  struct header *header = calloc(1, sizeof(struct text));
  if (!header) return 0;
  header->length = 3;
  struct value *value = &values[argc & 1];
  value->as.text = (struct text *)header;
  return ((struct header *)payload(value))->size > 0;
}
