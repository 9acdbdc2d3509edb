// expect: TRUE
// run: --64
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
struct text { int length; char data[4]; };
struct named { long id; struct text text; };
struct list { int count; long items[2]; };
static void *allocate(size_t size) {
  void *block = malloc(size);
  if (!block) exit(1);
  return block;
}
static void set(struct text *text, int index) { text->data[index] = 0; }
int main(void) {
  size_t size = sizeof(struct named) + 8;
  struct named *named = allocate(size);
  struct list *list = allocate(offsetof(struct list, items[5]));
  strcpy(named->text.data, "0123456789");
  set(&named->text, 11);
  for (int i = 0; i < 5; i++) list->items[i] = i;
}
