// expect: TRUE
// run: --64
#include <stdlib.h>
#include <string.h>
#include <stddef.h>
struct buffer { size_t capacity; unsigned short length; char text[]; };
int main(void) {
  struct buffer *b = malloc(sizeof *b + 16);
  if (!b) return 0;
  strcpy(b->text, "hi");
  struct buffer *grown = realloc(b, sizeof *b + 32);
  if (!grown) return 0;
  return strlen(grown->text) != 2;
}
