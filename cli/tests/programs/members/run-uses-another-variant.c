// expect: FALSE
// run: --64 --sample=program
// output: stored as another member of its union
// output: 1 violated
// The access lies within the block, so only the variant shows the fault.
#include <stdlib.h>
struct text { long length, size, hash; };
struct item { struct item *next; long weight; };
struct value { int kind; union { struct text *text; struct item *list; } as; } values[2];
static long weight(struct value *value) { return value->as.list->weight; }
int main(int argc, char **argv) {
  struct text *text = calloc(1, sizeof *text);
  if (!text) return 0;
  text->length = 3;
  values[argc & 1].as.text = text;
  return weight(&values[argc & 1]) > 0;
}
