// expect: UNKNOWN
// run: --64 --steplimit 500M
// output: 5 open
// The blocks are larger than these structures, but what follows may be something else.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
struct record { short length; char data[2]; };
struct event { int kind; char name[4]; };
struct palette { int count, colours[1]; };
struct header { int length; char tag[4]; };
struct message { int length; char body[4]; };
static char last(const void *block) { return ((const struct message *)block)->body[7]; }
int main(void) {
  int buffer[8] = {0};
  union { struct event event; char raw[32]; } received;
  struct { struct palette palette; int more[3]; } bitmap;
  struct header *header = malloc(sizeof *header + 8);
  if (!header) return 1;
  memset(header + 1, 0, 8);
  switch (getchar()) {
  case 'a': return ((struct record *)buffer)->data[5];
  case 'b': strcpy(received.event.name, "a long name"); break;
  case 'c': bitmap.palette.colours[3] = 0; break;
  case 'd': strcpy(header->tag, "abcdef"); break;
  case 'e': return last(buffer);
  }
  return 0;
}
