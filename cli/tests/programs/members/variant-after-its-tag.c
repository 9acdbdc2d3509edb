// expect: TRUE
// run: --64
// Each member is read only after a test of the tag.
#include <stdio.h>
#include <stdlib.h>
struct text { long length, size, hash; };
struct item { struct item *next; long weight; };
struct value { enum { NONE, TEXT, LIST } kind; union { struct text *text; struct item *list; } as; } value;
int main(void) {
  for (int c; (c = getchar()) != EOF;) {
    struct text *text = calloc(1, sizeof *text);
    struct item *item = calloc(1, sizeof *item);
    if (!text || !item) return 0;
    if (c == 't') value = (struct value){TEXT, .as.text = text};
    if (c == 'l') value.as.list = item, value.kind = LIST;
    struct value *current = &value;
    if (current->kind == TEXT) current->as.text->hash = c;
    if (current->kind == LIST) current->as.list->weight = c;
  }
}
