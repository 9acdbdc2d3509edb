// expect: TRUE
// run: --64 --checks uninitialized --steplimit 60M --sample=./program
// no-output: warning
// A store of an uninitialised byte is no use of it, in whichever order its operands are evaluated.
#include <stdio.h>
struct item { char tag; int number; };
struct view { char *bytes; size_t size; };

static void swap(struct view *one, struct view *other) {
  for (size_t i = 0; i < one->size; i++) {
    char saved = one->bytes[i];
    one->bytes[i] = other->bytes[i];
    other->bytes[i] = saved;
  }
}

int main(void) {
  struct item items[2];
  items[0].tag = items[1].tag = 0;
  items[0].number = items[1].number = getchar();
  struct view first = {(char *)items, sizeof *items}, second = {(char *)(items + 1), sizeof *items};
  swap(&first, &second);
  return items[0].tag;
}
